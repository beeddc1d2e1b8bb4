using Weir.Node.Collect.Sources.Push;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Library;
using Weir.Routing.Configuration.Values;
using Weir.Routing.Pipeline.Components;
using Weir.Routing.Pipeline.Relabeling;

namespace Weir.Node.Collect.Sources.Firehose;

/// <summary><c>loki.source.awsfirehose</c> receives records from Amazon Data Firehose over HTTP.</summary>
[Component("loki.source.awsfirehose")]
public sealed record FirehoseSourceOptions : LineListenerOptions, IPushListenerOptions
{
    /// <summary>Receivers of the lines.</summary>
    [Argument("forward_to", Required = true)]
    public IReadOnlyList<ILogsReceiver> ForwardTo { get; init; } = [];

    /// <summary>Key that the delivery stream has to send. When it is empty and the <c>http</c> block requires no
    /// authentication, anyone who can reach the listener can push.</summary>
    [Argument("access_key")]
    public Secret AccessKey { get; init; } = new("");

    /// <summary>Relabeling rules for each line. They can use <c>__aws_firehose_request_id</c> and
    /// <c>__aws_firehose_source_arn</c>; for lines of CloudWatch also <c>__aws_owner</c>, <c>__aws_cw_log_group</c>,
    /// <c>__aws_cw_log_stream</c>, <c>__aws_cw_matched_filters</c> and <c>__aws_cw_msg_type</c>.</summary>
    [Argument("relabel_rules")]
    public RelabelRules RelabelRules { get; init; } = RelabelRules.Empty;

    /// <summary>Whether to use the timestamp of the CloudWatch event or the request instead of the arrival
    /// time.</summary>
    [Argument("use_incoming_timestamp")]
    public bool UseIncomingTimestamp { get; init; }

    /// <inheritdoc/>
    public bool AsksWho => !AccessKey.IsEmpty || Http.AsksWho;

    /// <summary>The request size limit, 100 MiB. Firehose sends at most 64 MiB.</summary>
    public ByteSize MessageSizeMax => new(100 * 1024 * 1024);
}

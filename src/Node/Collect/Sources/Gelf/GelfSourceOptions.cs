using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Library;
using Weir.Routing.Pipeline.Components;
using Weir.Routing.Pipeline.Relabeling;

namespace Weir.Node.Collect.Sources.Gelf;

/// <summary><c>loki.source.gelf</c> receives messages in Graylog's format (GELF) over UDP.</summary>
[Component("loki.source.gelf")]
public sealed record GelfSourceOptions : IValidated, IListenerOptions
{
    /// <summary>Receivers of the lines.</summary>
    [Argument("forward_to", Required = true)]
    public IReadOnlyList<ILogsReceiver> ForwardTo { get; init; } = [];

    /// <summary>UDP address to listen on. Port 0: any free port.</summary>
    [Argument("listen_address")]
    public string Address { get; init; } = "0.0.0.0:12201";

    /// <summary>Whether lines keep the timestamp of their message. Otherwise they get the time of their
    /// arrival.</summary>
    [Argument("use_incoming_timestamp")]
    public bool UseIncomingTimestamp { get; init; }

    /// <summary>Relabeling rules for each message. They can use <c>__gelf_message_host</c>,
    /// <c>__gelf_message_level</c>, <c>__gelf_message_version</c> and <c>__gelf_message_facility</c>.</summary>
    [Argument("relabel_rules")]
    public RelabelRules RelabelRules { get; init; } = RelabelRules.Empty;

    ListenerArguments IListenerOptions.Listener => new("listen_address", IsUdp: true);

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        if (!ListenAddress.TryParse(Address, out _))
            problems.Add("listen_address", "must be host:port, for example 0.0.0.0:12201");
    }
}

using Weir.Node.Collect.Sources.Push;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Library;
using Weir.Routing.Configuration.Values;
using Weir.Routing.Pipeline.Components;
using Weir.Routing.Pipeline.Relabeling;

namespace Weir.Node.Collect.Sources.Heroku;

/// <summary><c>loki.source.heroku</c> receives lines from Heroku's HTTPS drains.</summary>
[Component("loki.source.heroku")]
public sealed record HerokuSourceOptions : LineListenerOptions, IPushListenerOptions
{
    /// <summary>Receivers of the lines.</summary>
    [Argument("forward_to", Required = true)]
    public IReadOnlyList<ILogsReceiver> ForwardTo { get; init; } = [];

    /// <summary>Labels for every line. Labels set by relabeling rules override them.</summary>
    [Argument("labels")]
    public IReadOnlyDictionary<string, string> Labels { get; init; } = new Dictionary<string, string>();

    /// <summary>Relabeling rules for each line. They can use <c>__heroku_drain_host</c>, <c>__heroku_drain_app</c>,
    /// <c>__heroku_drain_proc</c> and <c>__heroku_drain_log_id</c>. Each parameter of the drain's URL is available as
    /// <c>__heroku_drain_param_</c> followed by its name.</summary>
    [Argument("relabel_rules")]
    public RelabelRules RelabelRules { get; init; } = RelabelRules.Empty;

    /// <summary>Whether lines keep the timestamps of Heroku. Otherwise they get the time of their arrival.</summary>
    [Argument("use_incoming_timestamp")]
    public bool UseIncomingTimestamp { get; init; }

    /// <inheritdoc/>
    public ByteSize MessageSizeMax => new(16 * 1024 * 1024);
}

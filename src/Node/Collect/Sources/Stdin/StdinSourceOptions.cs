using Weir.Routing.Configuration.Binding;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Sources.Stdin;

/// <summary><c>loki.source.stdin</c> reads standard input. Weir exits when the input ends and all lines are
/// delivered.</summary>
[Component("loki.source.stdin")]
public sealed record StdinSourceOptions
{
    /// <summary>Receivers of the lines.</summary>
    [Argument("forward_to", Required = true)]
    public IReadOnlyList<ILogsReceiver> ForwardTo { get; init; } = [];

    /// <summary>Labels for every line. Without any, lines get <c>job="stdin"</c>.</summary>
    [Argument("labels")]
    public IReadOnlyDictionary<string, string> Labels { get; init; } = new Dictionary<string, string>();
}

using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Sources.Journal;

/// <summary>The labels and format with which entries become lines. It is replaced as a whole when the arguments
/// change.</summary>
internal sealed record JournalForm(JournalLabels Labels, bool AsJson);

/// <summary>What the readers of one journal share.</summary>
/// <param name="Open">Opens the whole journal once more.</param>
internal sealed record JournalSetting(
    IComponentHost Host, ISourcePositions Positions, JournalSourceOptions Options, JournalMetrics Metrics,
    JournalLosses Losses, HangWatch Hangs, Func<JournalForm> Form, Func<FanOut> OpenInlet, Func<IJournal> Open)
{
    /// <summary>The current time in the journal's unit, microseconds since the Unix epoch.</summary>
    public long Now => (Host.Time.GetUtcNow() - DateTimeOffset.UnixEpoch).Ticks / TimeSpan.TicksPerMicrosecond;
}

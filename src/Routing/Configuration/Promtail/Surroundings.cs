using Weir.Routing.Configuration.Diagnostics;

namespace Weir.Routing.Configuration.Promtail;

/// <summary>The settings of a Promtail file that apply to all its scrape configs.</summary>
/// <param name="File">The Alloy configuration that is being generated.</param>
/// <param name="Diagnostics">Receives the errors.</param>
/// <param name="ForwardTo">The expression for the list of receivers to which each job sends its entries.</param>
/// <param name="PositionsFile">The path of Promtail's positions file, which Weir imports once.</param>
/// <param name="SyncPeriod">The expression for how often new files are searched for; null for the default.</param>
/// <param name="FileWatch">The block <c>file_watch</c>; empty for the defaults.</param>
internal sealed record Surroundings(AlloyFile File, DiagnosticBag Diagnostics, string ForwardTo, string PositionsFile,
    string? SyncPeriod, AlloyBlock FileWatch);

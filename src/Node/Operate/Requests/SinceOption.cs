using System.CommandLine;
using Weir.Node.OperatingSystem.Terminal;

namespace Weir.Node.Operate.Requests;

/// <summary>The options for the period of the commands that read the ledger's hourly counts.</summary>
internal static class SinceOption
{
    public static Option<string> Create() => new("--since")
    {
        Description = "Start of the time range, such as 24h or 2026-01-31T08:00:00Z. Uses whole hours, up to 30 days.",
        DefaultValueFactory = _ => "24h",
    };

    public static Option<string?> CreateUntil() => new("--until")
    {
        Description = "End of the time range, as for --since. It is rounded up to the hour. Default: now.",
    };

    /// <summary>Prints the hours that a response covers, because they can be more than the options ask for.</summary>
    public static void PrintPeriod(DateTimeOffset since, DateTimeOffset until, Screen screen) =>
        screen.WriteLine($"The period is {since:u} to {until:u}.");
}

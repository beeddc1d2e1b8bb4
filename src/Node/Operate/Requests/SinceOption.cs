using System.CommandLine;

namespace Weir.Node.Operate.Requests;

/// <summary>The <c>--since</c> option of the commands that read the ledger's hourly counts.</summary>
internal static class SinceOption
{
    public static Option<string> Create() => new("--since")
    {
        Description = "Start of the time range, such as 24h or 2026-01-31T08:00:00Z. Uses whole hours, up to 30 days.",
        DefaultValueFactory = _ => "24h",
    };
}

using System.CommandLine;

namespace Weir.Node.Operations.Requests;

/// <summary>From when on the ledger is asked.</summary>
internal static class SinceOption
{
    public static Option<string> Create() => new("--since")
    {
        Description = "From when on: 24h, or a time such as 2026-01-31T08:00:00Z. Whole hours; 30 days at most.",
        DefaultValueFactory = _ => "24h",
    };
}

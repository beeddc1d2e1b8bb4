using Weir.Routing.Foundation.Faults;
using Weir.Routing.Pipeline.Components;
using Weir.Support;

namespace Weir.Node.Tests;

/// <summary>Checks the code and the facts of a fault, without its wording.</summary>
internal static class FaultFacts
{
    /// <param name="part">Of the subject or of a fact.</param>
    public static bool Has(this Health health, string code, string part = "") =>
        health.Faults.Any(fault => fault.Code == code && Join(fault).Contains(part, StringComparison.Ordinal));

    /// <summary>Waits for a report of the code that has the text in its subject or in a fact.</summary>
    public static async Task<Fault> FaultAsync(this RecordingHost host, string code, string part = "")
    {
        for (var times = 1; ; times++)
        {
            var fault = await host.ReportedAsync(code, times);
            if (Join(fault).Contains(part, StringComparison.Ordinal)) return fault;
        }
    }

    public static string Join(Fault fault) =>
        string.Join(": ", fault.Facts.Select(fact => fact.Value).Prepend(fault.Subject));
}

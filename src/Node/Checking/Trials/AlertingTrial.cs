using Weir.Node.Alerting.Rules;
using Weir.Node.Configuration;
using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Checking.Trials;

/// <summary>Checks the rules and receivers of the <c>alerting</c> block. A node skips an invalid one and starts, but
/// validation fails.</summary>
internal static class AlertingTrial
{
    public static ReadConfiguration Run(ReadConfiguration read)
    {
        var plan = read.Plans?.FirstOrDefault(one => one.Name == AlertingOptions.BlockName);
        if (plan?.Preview() is not AlertingOptions options || !read.Places.TryGetValue(plan.Id, out var block))
            return read;

        // A URL from a variable or another component can be unknown here.
        var known = options with { Receivers = [.. options.Receivers.Where(receiver => !receiver.Url.IsEmpty)] };
        var settings = new AlertSettings(known, _ => null, null);
        var found = ReadConfiguration.Of(null, settings.Faults.ConvertAll(fault =>
            (settings.Diagnostics.GetValueOrDefault(fault) ?? Describe(fault, block)) with { Code = "alerting" }));
        return read with
        {
            Plans = found.Errors.Count > 0 ? null : read.Plans,
            Errors = found.Errors,
            Warnings = [.. read.Warnings, .. found.Warnings],
            Findings = [.. read.Findings, .. found.Findings],
        };
    }

    /// <summary>Points to the name of the rule, receiver or file if the block has it as a literal.</summary>
    private static Diagnostic Describe(Fault fault, SourcePlace block)
    {
        var at = block.Source.Text.IndexOf($"\"{fault.Subject}\"", block.Offset, StringComparison.Ordinal);
        return new Diagnostic(
            fault.Level == FaultLevel.Note ? DiagnosticSeverity.Warning : DiagnosticSeverity.Error,
            at < 0 ? block : new SourcePlace(block.Source, at, fault.Subject.Length + 2), fault.Cause,
            fault.Kind == AlertFaults.RuleInvalid ? null : fault.Remedy);
    }
}

using Weir.Node.Deliver.Store;
using Weir.Node.Operate.Configuration;
using Weir.Node.Watch.Alerting.Notifying;
using Weir.Node.Watch.Alerting.Rules;
using Weir.Protocol.Cluster;
using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Configuration.Doctor;
using Weir.Routing.Configuration.Values;
using Weir.Routing.Expressions.Templates;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Text;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Application.Checking.Trials;

/// <summary>Checks the rules and receivers of the <c>alerting</c> block. A node skips an invalid one and starts, but
/// validation fails.</summary>
internal static class AlertingTrial
{
    /// <summary>A placeholder for a receiver URL that comes from a variable or another component, and may be unknown
    /// during validation. It is valid for every type of receiver, and nothing is sent to it.</summary>
    private static readonly Secret UnknownUrl = new("https://ntfy.sh/unknown");

    /// <param name="isOffline">Whether the file is for another machine. Secrets are missing then, so receivers may be
    /// incomplete.</param>
    public static ReadConfiguration Run(ReadConfiguration read, bool isOffline = false)
    {
        var plan = read.Plans?.FirstOrDefault(one => one.Name == AlertingOptions.BlockName);
        if (plan?.Preview() is not AlertingOptions options || !read.Places.TryGetValue(plan.Id, out var block))
            return read;

        var known = options with
        {
            Receivers = [.. options.Receivers.Select(one => one.Url.IsEmpty ? one with { Url = UnknownUrl } : one)],
        };
        var hasVariable = isOffline
            || Environment.GetEnvironmentVariable(AlertSettings.UrlVariable) is { Length: > 0 };
        var settings = new AlertSettings(
            known, name => hasVariable && name == AlertSettings.UrlVariable ? UnknownUrl.Reveal() : null, null);
        if (isOffline && HasUnknownValues(read, plan))
            settings.Faults.RemoveAll(fault => fault.Kind == AlertFaults.ReceiverInvalid);
        var diagnostics = settings.Faults.Concat(settings.Receivers.Select(TryBody).OfType<Fault>())
            .Select(fault => settings.Diagnostics.GetValueOrDefault(fault) ?? Describe(fault, block))
            .Concat(FindTenantFolders(settings)).Concat(settings.Warnings);
        var found = ReadConfiguration.Of(null, [.. diagnostics.Select(one => one with { Code = "alerting" })]);
        return read with
        {
            Plans = found.Errors.Count > 0 ? null : read.Plans,
            Errors = found.Errors,
            Warnings = [.. read.Warnings, .. found.Warnings],
            Findings = [.. read.Findings, .. found.Findings],
        };
    }

    /// <summary>Adds an error for each unknown word of <c>WEIR_NOTIFY_ON</c>.</summary>
    public static ReadConfiguration CheckTopics(ReadConfiguration read, string? value)
    {
        var faults = new List<Fault>();
        NotifyOn.Parse(value, faults);
        if (value is null || faults.Count == 0) return read;
        var source = new SourceFile(NotifyOn.Variable, value);
        var found = ReadConfiguration.Of(null, [.. faults.Select(fault => new Diagnostic(
            DiagnosticSeverity.Error,
            new SourcePlace(source, value.IndexOf(fault.Subject, StringComparison.Ordinal), fault.Subject.Length),
            fault.Cause, fault.Remedy) { Code = "alerting" })]);
        return read with
        {
            Plans = null, Errors = [.. read.Errors, .. found.Errors], Findings = [.. read.Findings, .. found.Findings],
        };
    }

    private static bool HasUnknownValues(ReadConfiguration read, ComponentPlan plan) =>
        plan.References.Count > 0 || read.Findings.Any(finding => finding.Code == UnsetVariableCheck.Code);

    /// <summary>Converts a fault to a diagnostic. It points to the name of the rule, receiver or file if that is a
    /// literal in the configuration, and otherwise to the block.</summary>
    private static Diagnostic Describe(Fault fault, SourcePlace block)
    {
        var at = fault.Subject.Length == 0 ? -1
            : block.Source.Text.IndexOf($"\"{fault.Subject}\"", block.Offset, StringComparison.Ordinal);
        var isWarning = fault.Level == FaultLevel.Note || fault.Kind == NotificationFaults.UnknownLevel;
        return new Diagnostic(
            isWarning ? DiagnosticSeverity.Warning : DiagnosticSeverity.Error,
            at < 0 ? block : new SourcePlace(block.Source, at, fault.Subject.Length + 2), fault.Cause,
            fault.Kind == AlertFaults.RuleInvalid ? null : fault.Remedy);
    }

    /// <summary>Renders the receiver's body template with an example alert. A failure is only a note, because the
    /// template can depend on labels and variables that are missing here.</summary>
    private static Fault? TryBody(AlertReceiver receiver)
    {
        try
        {
            var alert = new AlertRecord { Name = "Example", Labels = { ["alertname"] = "Example" } };
            receiver.CreateRequest(new Notification([alert], "", 0)).Dispose();
            if (receiver.Body?.FindUnknownField() is not { } name) return null;
            var hint = Suggestion.DidYouMean(name, BodyTemplate.FieldNames) ?? "it would print <no value>";
            return CreateNote($"a message has no field .{name}: {hint}");
        }
        catch (TemplateException failed)
        {
            return CreateNote(failed.Message);
        }

        Fault CreateNote(string error) =>
            NotificationFaults.BodyInvalid.Create(receiver.Name).With("error", error) with { Level = FaultLevel.Note };
    }

    /// <summary>Warns about rule folders that look like the per-tenant folders of Loki's ruler. The layout is
    /// recognised by sibling folders with rules, or by a parent folder named <c>rules</c>.</summary>
    private static IEnumerable<Diagnostic> FindTenantFolders(AlertSettings settings)
    {
        var byRoot = settings.Rules.Where(rule => rule.File.Length > 0 && rule.Expression.Counters.Count > 0)
            .GroupBy(rule => Path.GetDirectoryName(Path.GetFullPath(rule.File)) ?? "")
            .GroupBy(folder => Path.GetDirectoryName(folder.Key) ?? "");
        foreach (var root in byRoot)
        {
            var isLayout = root.Skip(1).Any()
                || (Path.GetFileName(root.Key) == "rules"
                    && Path.GetFileName(root.First().Key) != StoreRoutes.DefaultTenant);
            var unscoped = root.SelectMany(folder => folder).FirstOrDefault(rule =>
                rule.Expression.Scope.Tenants is { Count: not 1 } tenants
                && tenants.SequenceEqual(settings.Options.Tenants));
            if (!isLayout || unscoped is null || settings.FindPlace(unscoped) is not { } place) continue;
            yield return new Diagnostic(DiagnosticSeverity.Warning, place,
                $"the rules in each folder of {root.Key} apply to all tenants, unlike in Loki's ruler",
                $"if the folders are named after tenants, set tenant_rules = \"{root.Key}\" in the alerting block");
        }
    }
}

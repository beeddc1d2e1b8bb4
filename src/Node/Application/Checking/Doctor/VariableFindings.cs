using Weir.Node.Application.Settings;
using Weir.Node.Fleet.Cluster.Enrolment;
using Weir.Node.Operate.Configuration;
using Weir.Node.Watch.Alerting.Rules;
using Weir.Routing.Configuration.Diagnostics;

namespace Weir.Node.Application.Checking.Doctor;

/// <summary>The warnings of <c>weir validate</c> about unused and invalid variables.</summary>
internal static class VariableFindings
{
    private const string Code = EnvironmentFileCheck.UnusedCode;

    private static readonly SourcePlace Place = EnvironmentFileCheck.Place;

    /// <summary>Finds the values of the notification variables that a node would report as invalid.</summary>
    public static IEnumerable<Diagnostic> CheckReceiver(Func<string, string?> environment)
    {
        // Hide WEIR_NOTIFY_ON here, because AlertingTrial.CheckTopics reports its mistakes.
        var settings = new AlertSettings(null, name => name == NotifyOn.Variable ? null : environment(name), null);
        return settings.Faults.Select(fault =>
            new Diagnostic(DiagnosticSeverity.Warning, Place, fault.Cause, fault.Remedy) { Code = "alerting" });
    }

    /// <param name="service">The settings of the systemd service, or null to check a file with the caller's
    /// environment.</param>
    /// <param name="isOffline">Whether the file is for another machine. There is then no warning that a variable needs
    /// <c>WEIR_NOTIFY_URL</c>, because that URL is a secret, and is expected to be missing here.</param>
    public static IEnumerable<Diagnostic> List(ReadConfiguration read, ServiceSettings? service, bool isOffline)
    {
        // An invalid configuration has not read all of its variables, so they would wrongly be reported as unused.
        if (read.Plans is null) return [];
        var block = read.Plans.FirstOrDefault(plan => plan.Name == AlertingOptions.BlockName);
        var alerting = block is null ? new AlertingOptions() : block.Preview() as AlertingOptions;
        var hasClusterBlock = read.Plans.Any(plan => plan.Name == "cluster");
        var node = service is null ? new VariableContext() : ReadContext(service.Node, hasClusterBlock);
        var variables = service is null ? UnusedVariables.ReadProcess() : new UnusedVariables(service.Variables);
        return variables.Find(node with { Configuration = read, Alerting = isOffline ? null : alerting })
            .Select(fault => fault.FitTo("", isPromtail: read.PositionsFile is not null))
            .Select(fault =>
                new Diagnostic(DiagnosticSeverity.Warning, Place, fault.Cause, fault.Remedy) { Code = Code });
    }

    private static VariableContext ReadContext(NodeSettings settings, bool hasClusterBlock)
    {
        var withoutRole = new VariableContext { Overrides = settings.Overrides };
        try
        {
            var member = Membership.Read(settings.StoragePath);
            var isDecidedAtStart = settings.StoragePath.Length == 0 || settings.Fleet.IsStandaloneWithoutToken
                || (member is null && settings.Fleet.HasToken);
            if (isDecidedAtStart) return withoutRole;
            settings = settings with { Managed = settings.Managed.MergeStored(settings.ClusterPath) };
            return VariableContext.Create(settings, member, hasClusterBlock || settings.Cluster.Brokers is not null);
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException)
        {
            return withoutRole;
        }
    }
}

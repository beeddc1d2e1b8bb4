using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Configuration.Loading;
using Weir.Routing.Configuration.Syntax;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Configuration.Doctor;

/// <summary>Checks for common mistakes: configurations that load, but do not do what their author intends. All findings
/// are warnings, each with a location, a cause, a remedy and a stable code.</summary>
public static class ConfigurationDoctor
{
    /// <summary>Examines a configuration.</summary>
    /// <param name="blocks">The components and settings blocks. Those with errors are skipped.</param>
    /// <param name="written">The files that the operator wrote; they may hold blocks that are not supported.</param>
    /// <param name="host">Inspects the host on which the configuration will run.</param>
    /// <param name="diagnostics">Receives the findings.</param>
    /// <param name="isRunning">Whether the configuration is about to run. Only the checks for
    /// <see cref="MattersWhileRunning"/> run then.</param>
    public static void Examine(
        IReadOnlyList<ConfiguredBlock> blocks, IReadOnlyList<SyntaxTree> written, IHostInspection host,
        DiagnosticBag diagnostics, bool isRunning = false) =>
        Examine(blocks, written, host, diagnostics, isRunning, FleetRole.None);

    /// <param name="role">If null, the role is inferred from the configuration.</param>
    /// <returns>The role that the checks assumed.</returns>
    internal static FleetRole Examine(
        IReadOnlyList<ConfiguredBlock> blocks, IReadOnlyList<SyntaxTree> written, IHostInspection host,
        DiagnosticBag diagnostics, bool isRunning, FleetRole? role)
    {
        var findings = new Findings(written.Select(tree => tree.Source).ToHashSet(), diagnostics);
        var configuration = ConfigurationView.Of(blocks, written);
        role ??= RoleInference.Infer(configuration);
        foreach (var check in isRunning ? RunningChecksOn(host) : ChecksOn(host, role.Value))
            check.Examine(configuration, findings);
        return role.Value;
    }

    /// <summary>Whether a finding means that lines are not read or go nowhere, which nobody would notice
    /// otherwise.</summary>
    public static bool MattersWhileRunning(string code) =>
        code is DeadEndCheck.Code or UnsetVariableCheck.Code or Diagnostic.Unusable;

    private static IReadOnlyList<IConfigurationCheck> RunningChecksOn(IHostInspection host) =>
        [new EmptySourceCheck(), new UnsetVariableCheck(host)];

    private static IReadOnlyList<IConfigurationCheck> ChecksOn(IHostInspection host, FleetRole role) =>
    [
        new LabelCardinalityCheck(), new LabelNameCheck(), new ContainerFormatCheck(), new PushPathCheck(),
        new PlaceholderHostCheck(), new EmptySourceCheck(),
        new DeadEndCheck(role), new NeverMatchingCheck(), new UnanchoredCheck(), new DuplicateEndpointCheck(),
        new PlainSecretCheck(), new OpenListenerCheck(), new PortClashCheck(), new NamelessSeriesCheck(),
        new OtlpEndpointCheck(),
        new DockerSocketCheck(host), new JournalAccessCheck(host), new PathMatchCheck(host),
        new CollectorCheck(host), new KernelFolderCheck(host), new ScrapeCheck(),
        new WriterRulesCheck(), new TenantEndpointsCheck(), new UrlUserCheck(),
        new UnsetVariableCheck(host), new TemplateFaultCheck(),
    ];
}

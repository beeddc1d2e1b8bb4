using System.CommandLine;
using System.Diagnostics;
using Weir.Node.Application.Checking.Trials;
using Weir.Node.Operate.Configuration;
using Weir.Node.Operate.Nodes;
using Weir.Node.Operate.Requests;
using Weir.Node.OperatingSystem.LocalService;
using Weir.Node.OperatingSystem.Logging;
using Weir.Node.OperatingSystem.Terminal;
using Weir.Routing.Cluster.Overview;
using Weir.Routing.Configuration.Doctor;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Foundation.Text;

namespace Weir.Node.Application.Checking.Doctor;

/// <summary><c>weir doctor</c>: lists all problems of a running node, each with its remedy. The node checks its
/// configuration itself, so the findings apply to its user, environment and container.</summary>
internal static class DoctorCommand
{
    private const string ConfigurationPath = "/api/v1/configuration";

    private static readonly TimeSpan AnswerWithin = TimeSpan.FromSeconds(10);

    /// <param name="host">Inspects the files, sockets and variables of this machine.</param>
    public static Command Create(IHostInspection host)
    {
        var options = new AdminClient.Options();
        var path = new ConfigurationArgument.PathArgument("A configuration to check instead of a running node.");
        var stability = new ConfigurationArgument.StabilityOption();
        var format = new ConfigurationArgument.FormatOptions();
        var role = new RoleOption();
        var command = new Command(
            "doctor", "Diagnose a running node and its configuration. Exit code 1: problems were found; "
                + "2: the node is unreachable.") { role };
        path.AddTo(command, isRequired: false);
        options.AddTo(command);
        stability.AddTo(command);
        format.AddTo(command);
        command.SetAction(async (parsed, cancel) =>
        {
            var streams = parsed.InvocationConfiguration;
            if (path.Value(parsed) is not { } name)
            {
                if (parsed.GetValue(role) is not null)
                {
                    streams.Error.WriteLine("weir: --role needs a PATH; a running node knows its own role");
                    return ExitCodes.Undecided;
                }

                var code = await options.AskAsync(
                    parsed, (client, token) => client.Others.CheckAllAsync(client, ExamineAsync, token), cancel,
                    failure: ExitCodes.Undecided);
                if (code == ExitCodes.Undecided)
                    streams.Error.WriteLine("`weir doctor PATH` checks a configuration without a node");
                return code;
            }

            var reader = new ConfigurationReader(stability.Value(parsed), format.Value(parsed), host)
            {
                Role = role.Read(parsed),
            };
            var read = await ComponentTrial.RunAsync(reader.ReadPath(name), cancel);
            ValidateCommand.Print(name, read, streams.Output, streams.Error);
            foreach (var route in RouteListing.Describe(read)) streams.Output.WriteLine(Readable.Line(route));
            if (reader is { Role: null, CheckedRole: not FleetRole.None })
                streams.Output.WriteLine(RoleOption.DescribeInference(reader.CheckedRole));
            var found = read.Warnings.Count + await PrintNodeFindingsAsync(options, parsed, name, read, cancel);
            return read.Plans is null || found > 0 ? ExitCodes.Failed : ExitCodes.Done;
        });
        return command;
    }

    /// <summary>If a running node uses this file, prints the further findings that appear only with that node's user
    /// and sandbox.</summary>
    /// <returns>The number of findings printed.</returns>
    private static async Task<int> PrintNodeFindingsAsync(
        AdminClient.Options options, ParseResult parsed, string path, ReadConfiguration read, CancellationToken cancel)
    {
        // A connection to weir.socket would start a service that the operator has stopped.
        if (!options.HasAddress(parsed) && !IsAnotherWeirRunning()) return 0;
        var answer = await options.TryGetAsync<ConfigurationAnswer>(parsed, ConfigurationPath, AnswerWithin, cancel);
        if (answer?.File != Path.GetFullPath(path) && answer?.File != path) return 0;
        var findings = answer!.Findings
            .Where(one => !read.Findings.Any(own => own.Code == one.Code && own.Place.Line == one.Line)).ToList();
        var screen = Screen.Of(parsed.InvocationConfiguration.Output);
        screen.WriteLine("The running node also checked it, with its own user and sandbox: "
            + $"{Amount.Of(findings.Count, "more finding")}.");
        foreach (var finding in findings) ProblemText.Print(CreateProblem("", finding), default, screen);
        var count = findings.Count;
        await options.AskAsync(parsed, async (client, token) =>
        {
            var problems = await TestReceiversAsync(client, token);
            foreach (var problem in problems) ProblemText.Print(client.CompleteRemedy(problem), default, screen);
            count += problems.Count;
            return ExitCodes.Done;
        }, cancel);
        return count;
    }

    private static async Task<IReadOnlyList<Problem>> TestReceiversAsync(AdminClient client, CancellationToken cancel)
    {
        try
        {
            return (await client.PostAsync<ReceiversAnswer>(ReceiverRoutes.Route, null, cancel)).Problems;
        }
        catch (AdminRefusalException refusal)
        {
            // A caller who may only read must still get the other findings.
            if (!refusal.IsUnknownRoute)
                client.Errors.WriteLine(Readable.Line($"weir: the endpoints were not tested: {refusal.Message}"));
            return [];
        }
    }

    private static bool IsAnotherWeirRunning() =>
        Array.Exists(Process.GetProcessesByName("weir"), process => process.Id != Environment.ProcessId);

    private static Problem CreateProblem(string node, FindingAnswer finding)
    {
        var fault = ConfigurationFaults.Finding.Create().With("error", finding.Cause).With("hint", finding.Remedy)
            .With("no_hint", finding.Remedy is null);
        return Problem.Create(
            finding.Severity == "error" ? fault with { Level = FaultLevel.Error } : fault, node,
            $"{finding.File}:{finding.Line}:{finding.Column} [{finding.Code}]", "configuration", null);
    }

    private static Problem CreateProblem(string node, IdleSetting setting)
    {
        var fault = ConfigurationFaults.Finding.Create().With("error", setting.Cause).With("hint", setting.Remedy)
            .With("no_hint", false);
        return Problem.Create(fault, node, "environment", "configuration", null);
    }

    private static async Task<int> ExamineAsync(AdminClient client, CancellationToken cancel)
    {
        var receivers = await TestReceiversAsync(client, cancel);
        var overview = await client.GetOverviewAsync(cancel);
        var cluster = await client.GetAsync<ClusterAnswer>("/api/v1/cluster", cancel);
        var configuration = await client.GetAsync<ConfigurationAnswer>(ConfigurationPath, cancel);
        overview = overview with { Notes = [.. configuration.Notes, .. overview.Notes] };
        var own = FindInConfiguration(overview.Node, configuration).Concat(FindOtherVersion(overview.Node, cluster));
        own = own.Concat(receivers.Where(found => !overview.Problems.Any(shown => shown.Cause == found.Cause)));
        var idle = await UnitEnvironment.FindIdleSettingsAsync(client.Address);
        own = own.Concat(idle.Where(setting => setting.MisdirectsNotifications)
            .Select(setting => CreateProblem(overview.Node, setting)));
        var problems = overview.Problems.Concat(own.Select(client.CompleteRemedy))
            .OrderByDescending(problem => problem.Level).ToList();
        if (problems.Count == 0)
        {
            client.Screen.WriteLine(overview.Sentence, Tone.Good);
            client.Screen.WriteLine($"The configuration of {overview.Node}, {configuration.File}, is valid.");
            PrintRoutes(configuration, client.Screen);
            ProblemText.PrintNotes(overview, client.Screen);
            return ExitCodes.Done;
        }

        client.Screen.WriteLine($"{Amount.Of(problems.Count, "problem")}:", ProblemText.ToneOf(problems[0].Level));
        foreach (var problem in problems)
        {
            client.Screen.WriteLine();
            ProblemText.Print(problem, overview.Time, client.Screen);
        }

        if (configuration.Routes.Count > 0) client.Screen.WriteLine();
        PrintRoutes(configuration, client.Screen);
        ProblemText.PrintNotes(overview, client.Screen);
        return ExitCodes.Failed;
    }

    private static void PrintRoutes(ConfigurationAnswer configuration, Screen screen)
    {
        foreach (var route in configuration.Routes) screen.WriteLine(Readable.Line(route));
    }

    private static IEnumerable<Problem> FindInConfiguration(string node, ConfigurationAnswer configuration)
    {
        foreach (var finding in configuration.Findings) yield return CreateProblem(node, finding);
        if (!configuration.IsValid) yield break; // a reload would be rejected, so do not suggest one for changed files
        foreach (var file in configuration.Files.Where(file => file.IsChanged))
        {
            yield return Problem.Create(
                ConfigurationFaults.NotReloaded.Create(), node, file.Name, "configuration", null);
        }
    }

    /// <summary>Reports a node whose version differs from that of this binary. A package upgrade leaves the old process
    /// running.</summary>
    internal static IEnumerable<Problem> FindOtherVersion(string node, ClusterAnswer cluster) => cluster.Members
        .Where(member => member.Id == cluster.Node && member.Version != NodeVersion.Text)
        .Select(member => Problem.Create(
            NodeFaults.OtherVersion.Create().With("running", member.Version).With("installed", NodeVersion.Text),
            node, "version", $"nodes/{member.Id}", null));
}

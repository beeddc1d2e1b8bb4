using System.CommandLine;
using Weir.Node.Fleet.RemoteConfig.Managed;
using Weir.Node.Fleet.RemoteConfig.Planning;
using Weir.Node.Operate.Configuration;
using Weir.Node.Operate.Requests;
using Weir.Node.OperatingSystem.Linux;
using Weir.Node.OperatingSystem.Logging;
using Weir.Node.OperatingSystem.Terminal;
using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Rollouts;

namespace Weir.Node.Application.Checking.Planning;

/// <summary><c>weir config plan</c>: shows what a configuration would change, measured on real lines.</summary>
internal static class PlanCommand
{
    private const int HasWarnings = 3;

    public static Command Create()
    {
        var path = new Argument<string>("PATH")
        {
            Description = "A folder for the fleet's managed hosts, or a file for the node at --addr.",
        };
        var sample = new Option<string>("--sample")
        {
            Description = $"How long to sample lines, up to {PlanLimits.SampleSecondsMax}s. 0s skips sampling.",
            DefaultValueFactory = _ => $"{PlanLimits.SampleSecondsDefault}s",
        };
        var hosts = new Option<int>("--hosts")
        {
            Description = $"How many hosts to sample, up to {PlanLimits.SampledHostsMax}. The others only check "
                + "their file.",
            DefaultValueFactory = _ => PlanLimits.SampledHostsDefault,
        };
        var json = new Option<bool>("--json") { Description = "Print the plan as JSON." };
        var strict = new Option<bool>("--strict") { Description = $"Exit with {HasWarnings} if there are warnings." };
        var command = new Command("plan", "Show what a configuration would change, measured on real log lines.")
        {
            path, sample, hosts, json, strict,
        };
        var options = new AdminClient.Options();
        options.AddTo(command);
        command.SetAction((parsed, cancel) => options.AskAsync(parsed, async (client, token) =>
        {
            var misuse = DurationFlag.TryParse(parsed.GetValue(sample)!, out var duration, out var problem)
                ? PlanLimits.Check(duration.TotalSeconds, parsed.GetValue(hosts)) : $"--sample: {problem}";
            if (misuse is not null)
            {
                await client.Errors.WriteLineAsync($"weir: {misuse}");
                return ExitCodes.Misused;
            }
            var report = await PlanAsync(
                client, parsed.GetValue(path)!, duration.TotalSeconds, parsed.GetValue(hosts), token);
            if (parsed.GetValue(json)) await client.Output.WriteLineAsync(JsonText.Write(report));
            else if (report.Errors.Count == 0) new PlanPrinter(client.Screen).Print(report);
            foreach (var line in report.Errors.SelectMany(error => error.Split('\n')))
                await client.Errors.WriteLineAsync(Readable.Line(line));
            return GetExitCode(report, parsed.GetValue(strict));
        }, cancel));
        return command;
    }

    /// <inheritdoc cref="ConfigCommand.Review"/>
    public static async Task<bool> ReviewAsync(
        AdminClient client, Revision revision, TimeSpan sampleMax, CancellationToken cancel)
    {
        PlanReport report;
        try
        {
            report = await client.PostAsync<PlanReport>(FleetPlanRoutes.Route, new PlanRequest(
                revision.Files.ToDictionary(), PlanLimits.ReviewSeconds,
                SampleSecondsMax: Math.Min(sampleMax.TotalSeconds, PlanLimits.SampleSecondsMax)), cancel);
        }
        catch (AdminRefusalException)
        {
            return false; // the caller's request to apply the revision fails too, and prints the reason
        }

        foreach (var (_, message, hosts) in report.Warnings.Where(one => one.Code != PlanWarning.NoHost))
            ConfigCommand.Warn(client, hosts.Count == 0 ? message : $"{message} ({PlanPrinter.Join(hosts)})");
        // Print only the first line of each error, because further lines quote the file, which may contain a secret.
        foreach (var hosts in report.Hosts.Where(host => host.Reason.Length > 0)
            .GroupBy(host => host.Reason.Split('\n')[0], host => host.Name))
            ConfigCommand.Warn(client, $"the plan failed on {PlanPrinter.Join([.. hosts])}: {hosts.Key}");

        // If a source's path is unreadable on all hosts that get a file, it is probably a typo, so the review objects.
        // If only some hosts cannot read it, they reject the revision themselves.
        var unreadable = report.Warnings.Where(one => one.Code == PlanWarning.UnreadableSource)
            .SelectMany(one => one.Hosts).ToHashSet();
        return report.Warnings.Any(one => one.Code is PlanWarning.StopsDelivery or PlanWarning.TenantHeld)
            || report.Hosts.Where(host => host.Outcome == PlanOutcome.Changes)
                .GroupBy(host => host.File, host => host.Name).Any(unreadable.IsSupersetOf);
    }

    private static int GetExitCode(PlanReport report, bool isStrict) =>
        report.Errors.Count > 0 || report.Hosts.Any(host => host.Outcome == PlanOutcome.Rejects) ? ExitCodes.Failed
        : report.Hosts.Any(host => host.Outcome == PlanOutcome.Failed) ? ExitCodes.Undecided
        : isStrict && report.Warnings.Count > 0 ? HasWarnings : ExitCodes.Done;

    private static async Task<PlanReport> PlanAsync(
        AdminClient client, string path, double seconds, int hosts, CancellationToken cancel)
    {
        var isFolder = Directory.Exists(path);
        var candidate = isFolder ? RevisionFolder.Read(path) : ReadFile(path);
        var request = new PlanRequest(candidate.Files.ToDictionary(), seconds, hosts);
        var report = await FindNodeAsync(client, isFolder, cancel) is { } node
            ? await client.PostAsync<PlanReport>(
                NodePlanRoutes.Route, request with { Proof = PlanKey.CreateProof(node.KeyFolder, candidate) }, cancel)
            : await client.PostAsync<PlanReport>(FleetPlanRoutes.Route, request, cancel);
        var secrets = candidate.Files.SelectMany(file => LiteralSecrets.Warn(new SourceFile(file.Key, file.Value)))
            .Select(message => new PlanWarning(PlanWarning.LiteralSecret, message, []));
        return report with { Warnings = [.. report.Warnings, .. secrets] };
    }

    /// <returns>Null if the plan is for the fleet.</returns>
    private static async Task<NodePlanSetup?> FindNodeAsync(AdminClient client, bool isFolder, CancellationToken cancel)
    {
        try
        {
            var node = await client.GetAsync<NodePlanSetup>(NodePlanRoutes.Route, cancel);
            return !isFolder || node.RunsFolder ? node : null;
        }
        catch (AdminRefusalException) when (isFolder)
        {
            return null; // an operator token is not valid for the node's own routes, so plan for the fleet
        }
    }

    private static Revision ReadFile(string path)
    {
        if (!File.Exists(path)) throw new IOException($"{path} does not exist; give a configuration file or a folder");
        var file = TextFile.Read(path);
        var candidate = new Revision([new(Path.GetFileName(path), file.Text)]);
        var error = string.IsNullOrWhiteSpace(file.Text) ? "the file is empty"
            : RevisionCheck.FindSizeError(candidate) is null ? file.Damage
            : $"a plan accepts up to {Revision.BytesMax >> 10} KiB; check larger files with `weir validate`";
        return error is null ? candidate : throw new IOException($"{path}: {error}");
    }
}

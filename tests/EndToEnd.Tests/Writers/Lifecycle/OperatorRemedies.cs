using System.Diagnostics;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Weir.EndToEnd.Tests.Support;
using Weir.Node.Fleet.Cluster.Enrolment;

namespace Weir.EndToEnd.Tests.Writers.Lifecycle;

/// <summary>An operator who acts only on the remedies of <c>weir status</c>, and only where the fault is real. So a
/// silent loss, a false alarm and a remedy that does not work all keep the fleet from settling.</summary>
internal sealed class OperatorRemedies(OperatedFleet fleet)
{
    private const int RemediesMax = 40;

    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    /// <summary>Returns when every line has arrived or its loss is acknowledged, and no node reports a problem.
    /// </summary>
    public async Task SettleAsync()
    {
        for (var (actedAt, remedies) = (Stopwatch.GetTimestamp(), 0); ; await Task.Delay(Pause))
        {
            var open = FindUnrepaired();
            var problems = await ReadProblemsAsync();
            if (open.Count + problems.Count == 0
                && (await fleet.Writers[^1].AskAsync("status", "--check")).ExitCode == 0) break;
            foreach (var problem in problems)
            {
                if (!await TryRepairAsync(problem)) continue;
                (actedAt, remedies) = (Stopwatch.GetTimestamp(), remedies + 1);
                break;
            }

            Assert.True(
                remedies < RemediesMax && Stopwatch.GetElapsedTime(actedAt) < Eventually.Patience,
                $"the fleet does not settle\nopen: {string.Join("; ", open)}\nstatus:\n{string.Join('\n', problems)}");
        }

        fleet.Trial.Say($"settled with {fleet.Oracle.Count} lines");
    }

    private List<string> FindUnrepaired() =>
    [
        .. fleet.Oracle.FindMissing().Select(host => $"{host.Value} lines of {host.Key} are missing"),
        .. fleet.DestroyedHosts.Values.Select(name => $"{name} is destroyed"),
        .. fleet.OutdatedWriters.Select(writer => $"{writer.Name} has an old key"),
        .. fleet.Hosts.Where(one => one.IsRevoked || one.Original is not null)
            .Select(host => $"{host.Node.Name} is revoked or a clone"),
    ];

    private async Task<List<Problem>> ReadProblemsAsync()
    {
        List<Problem> problems = [];
        foreach (var node in fleet.Writers.Concat(fleet.OutdatedWriters).Concat(fleet.Hosts.Select(host => host.Node)))
        {
            if (!node.IsRunning) continue;
            var overview = JsonNode.Parse((await node.GetAsync("/api/v1/overview")).Text)!;
            problems.AddRange(overview["problems"]!.AsArray().Select(
                one => new Problem(node, $"{one!["node"]}", $"{one["subject"]}", $"{one["cause"]}; {one["remedy"]}")));
        }

        return problems;
    }

    private async Task<bool> TryRepairAsync(Problem problem)
    {
        var repairAsync = fleet.Writers.Contains(problem.Asked) ? FindFleetRemedy(problem) : FindLocalRemedy(problem);
        if (repairAsync is null) return false;
        var status = await problem.Asked.AskAsync("status", "--check");
        if (!status.Output.Contains(problem.Subject, StringComparison.Ordinal)) return false; // it has passed
        fleet.Trial.Say($"remedy: {problem}");
        await repairAsync(status.Expect(1));
        return true;
    }

    /// <returns>A repair that takes the printed status; null when the problem should pass by itself.</returns>
    private Func<string, Task>? FindFleetRemedy(Problem problem)
    {
        var running = fleet.Hosts.FindAll(host => host is { Node.IsRunning: true, IsRevoked: false });
        if (problem.Find("weir cluster forget ([0-9a-f]+)") is { } id) return FindAbsenceRemedy(problem, id);
        if (problem.Find("(weir lanes move [0-9a-f]+)`") is { } move)
            return status => RunPrintedAsync(problem.Asked, status, move);
        if (fleet.IsSinkDown && problem.Says("the server")
            && problem.Subject.Contains(fleet.Sink.PushUrl.Authority, StringComparison.Ordinal))
            return _ => RestartEndpointAsync();
        if (fleet.Account != fleet.Sink.Account && problem.Says("password") && problem.Says("weir reload"))
            return _ => fleet.ReconfigureWritersAsync();
        if (problem.Says("was copied") && problem.Says("weir cluster leave --force")
            && running.Find(host => host.Original?.Node.Name == problem.Node) is { } clone)
            return _ => fleet.JoinAsync(clone, leavesFirst: true);
        var rejected = problem.Says("weir cluster token --tenant")
            ? running.Find(host => host.Node.Name == problem.Node && host.LimitedTo is not null)
            : running.Find(host => problem.Find($@"certificate of .*\b({host.Node.Name})\b") is not null
                && !fleet.HasKey(host));
        return rejected is null ? null : _ => fleet.JoinAsync(rejected);
    }

    /// <summary>For the nodes that the writers cannot hear, or no longer count.</summary>
    private Func<string, Task>? FindLocalRemedy(Problem problem)
    {
        if (!problem.Says("weir cluster join")) return null;
        var mustLeave = problem.Says("weir cluster leave --force");
        if (fleet.Hosts.Find(one => one.Node == problem.Asked) is not { } host)
            return mustLeave ? _ => RejoinWriterAsync(problem.Asked) : null;
        return (host.IsRevoked && mustLeave) || !fleet.KnowsWriter(host)
            || (host.Original is not null && !fleet.HasKey(host))
            ? _ => fleet.JoinAsync(host, leavesFirst: host.IsRevoked || host.Original is not null) : null;
    }

    private Func<string, Task>? FindAbsenceRemedy(Problem problem, string id)
    {
        if (fleet.Hosts.Find(one => one.Id == id) is { } host)
            return host.Node.IsRunning ? null : _ => host.Node.StartAsync();
        if (fleet.Writers.Concat(fleet.OutdatedWriters).Any(one => Membership.Read(one.Storage)!.Id == id)) return null;
        return async status =>
        {
            await RunPrintedAsync(problem.Asked, status, $"weir cluster forget {id}");
            if (!fleet.DestroyedHosts.Remove(id, out var name)) return;
            Assert.StartsWith(name, problem.Node, StringComparison.Ordinal);
            fleet.Oracle.AcknowledgeLoss(name);
        };
    }

    /// <summary>A command may fail because the problem has just passed. One that keeps failing is tried too often.
    /// </summary>
    private async Task RunPrintedAsync(FleetNode node, string status, string beginning)
    {
        if (Regex.Match(status, $"`({beginning}[^`]*)`") is not { Success: true } printed) return;
        var result = await Machine.RunAsync(
            [.. node.Machine.Prefix, WeirProcess.Binary, .. printed.Groups[1].Value.Split(' ')[1..]]);
        fleet.Trial.Say($"exit code {result.ExitCode}: {(result.Output + result.Errors).Trim()}");
    }

    private Task RestartEndpointAsync()
    {
        fleet.IsSinkDown = false;
        return fleet.Sink.ReturnAsync();
    }

    private async Task RejoinWriterAsync(FleetNode writer)
    {
        await writer.StopAsync();
        (await writer.ClusterAsync("leave", "--force")).Expect(0);
        await writer.JoinAsync(await fleet.CreateTokenAsync("--writer"));
        await OperatedFleet.BackUpAsync(writer);
        fleet.OutdatedWriters.Remove(writer);
        fleet.Writers.Add(writer);
    }

    private sealed record Problem(FleetNode Asked, string Node, string Subject, string Text)
    {
        public bool Says(string words) => Text.Contains(words, StringComparison.Ordinal);

        public string? Find(string pattern) => Regex.Match(Text, pattern) is { Success: true } found
            ? found.Groups[1].Value : null;

        public override string ToString() => $"{Asked.Name} reports {Node}: {Subject}: {Text}";
    }
}

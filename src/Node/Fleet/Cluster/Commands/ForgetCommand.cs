using System.CommandLine;
using Weir.Node.Fleet.Cluster.Enrolment;
using Weir.Node.Operate.Requests;
using Weir.Node.OperatingSystem.Terminal;
using Weir.Routing.Foundation.Text;

namespace Weir.Node.Fleet.Cluster.Commands;

/// <summary><c>weir cluster forget</c> retires nodes that were permanently removed. When it is given several hosts or
/// <c>--state</c>, it shows the undelivered data that would be given up, and asks for confirmation.</summary>
internal static class ForgetCommand
{
    /// <summary>The maximum number of ids in one request, because the request line is limited to 8 KiB.</summary>
    private const int IdsMax = 200;

    /// <param name="terminal">The input for the confirmation. Null if it is not interactive.</param>
    public static Command Create(TextReader? terminal)
    {
        var nodes = new Argument<string[]>("NODE")
        {
            Description = "Name or id of a host or writer, or of several hosts.", Arity = ArgumentArity.ZeroOrMore,
        };
        var state = new Option<string[]>("--state")
        {
            Description = "Forget all hosts in this state. Can be repeated. Never selects writers or running hosts.",
        };
        state.AcceptOnlyFromAmong("stopped", "missing", "unknown");
        var yes = new Option<bool>("--yes", "-y") { Description = "Do not ask before forgetting several hosts." };
        var command = new Command("forget", "Forget hosts or a writer that were permanently removed.")
        {
            nodes, state, yes,
        };
        command.Validators.Add(parsed =>
        {
            if (parsed.GetResult(nodes)?.Tokens.Count > 0 == parsed.GetResult(state) is not null)
                parsed.AddError("expected either names or ids of nodes, or --state");
        });
        return AdminCommands.Asking(command, async (parsed, client, cancel) =>
        {
            var names = parsed.GetValue(nodes) ?? [];
            if (names.Length == 1) return await ForgetNodeAsync(names[0], client, cancel);

            var all = await client.GetAsync<List<EnrolledHost>>(HostsCommand.Path, cancel);
            var hosts = names.Length > 0
                ? SelectByName(all, names, client) : SelectByState(all, parsed.GetValue(state)!);
            if (hosts.Count == 0)
            {
                client.Output.WriteLine("there is no such host to forget");
                return ExitCodes.Done;
            }

            HostsCommand.Print(hosts, client.Screen);
            if (parsed.GetValue(yes) || await ConfirmAsync(hosts, terminal, client, cancel))
                return await ForgetHostsAsync(hosts, client, cancel);
            client.Errors.WriteLine("weir: nothing was forgotten");
            return ExitCodes.Failed;
        });
    }

    /// <summary>Selects the hosts in the given states, except unknown hosts that have reported before. Those may be
    /// running: this writer has just started, or cannot reach the host's writer.</summary>
    private static List<EnrolledHost> SelectByState(List<EnrolledHost> all, string[] states) =>
        all.FindAll(host => states.Contains(host.Status) && host is not { Status: "unknown", LastSeen: not null });

    /// <summary>Selects hosts by name or id. A name selects all hosts of that name that are neither running nor
    /// retired.</summary>
    /// <exception cref="AdminRefusalException">A name is not that of a host, or its host is running.</exception>
    private static List<EnrolledHost> SelectByName(List<EnrolledHost> all, string[] names, AdminClient client)
    {
        List<EnrolledHost> selected = [];
        foreach (var name in names)
        {
            var named = all.FindAll(host => host.Id == name || host.Name == name || $"{host.Name}@{host.Id}" == name);
            if (named.Count == 0)
            {
                throw new AdminRefusalException($"no host {name} is known, so nothing was forgotten; see "
                    + $"{client.Screen.Suggest("weir cluster hosts")}, and forget a writer in a command of its own");
            }

            var gone = named.FindAll(host => host.Status is not ("alive" or "retired"));
            if (gone.Count == 0 && named.Exists(host => host.Status == "alive"))
                throw new AdminRefusalException($"the host {name} is running, so nothing was forgotten: stop it first");
            selected.AddRange(gone);
        }

        return [.. selected.Distinct()];
    }

    private static Task<bool> ConfirmAsync(
        List<EnrolledHost> hosts, TextReader? terminal, AdminClient client, CancellationToken cancel)
    {
        var what = Amount.Of(hosts.Count, "host");
        var loss = DescribeLoss(hosts);
        if (loss is not null) what += $" and give up {loss}";
        if (terminal is null) throw new AdminRefusalException($"this would forget {what}: add --yes to confirm");
        return Confirmation.AskAsync($"Forget {what}?", terminal, client, cancel);
    }

    private static async Task<int> ForgetHostsAsync(
        List<EnrolledHost> hosts, AdminClient client, CancellationToken cancel)
    {
        List<EnrolledHost> forgotten = [];
        var isStored = true;
        HashSet<string> unreached = [];
        foreach (var part in hosts.Chunk(IdsMax))
        {
            var query = string.Join('&', part.Select(host => $"id={Uri.EscapeDataString(host.Id)}"));
            var answer = await client.PostAsync<HostsForgotten>($"{HostsCommand.Path}/forget?{query}", null, cancel);
            forgotten.AddRange(answer.Hosts);
            isStored &= answer.IsStored;
            unreached.UnionWith(answer.UnreachedWriters ?? []);
        }

        client.Output.WriteLine($"{Amount.Of(forgotten.Count, "host is", "hosts are")} forgotten");
        if (DescribeLoss(forgotten) is { } loss) client.Output.WriteLine($"lost unless the hosts return: {loss}");
        foreach (var host in hosts.ExceptBy(forgotten.Select(host => host.Id), host => host.Id))
            client.Errors.WriteLine(Readable.Line($"weir: {host.Name} is left out: it has just returned or retired"));
        DecisionWarnings.WarnIfIncomplete(client, isStored, unreached, "expects the hosts");
        return ExitCodes.Done;
    }

    /// <returns>Null if no host has reported undelivered data.</returns>
    private static string? DescribeLoss(List<EnrolledHost> hosts)
    {
        var count = hosts.Count(host => host.HasUndeliveredData);
        if (count == 0) return null;
        var backlog = hosts.Sum(host => host.BacklogBytes);
        return $"the undelivered data of {Amount.Of(count, "host")}"
            + (backlog > 0 ? $" (a backlog of {Readable.Bytes(backlog)} at the last reports)" : "");
    }

    private static async Task<int> ForgetNodeAsync(string node, AdminClient client, CancellationToken cancel)
    {
        var forgotten = await client.PostAsync<NodeForgotten>(
            $"{HostsCommand.Path}/{Uri.EscapeDataString(node)}/forget", null, cancel);
        client.Output.WriteLine(Readable.Line($"{forgotten.Name} ({forgotten.Id}) is forgotten"));
        if (forgotten.BacklogBytes > 0)
        {
            client.Output.WriteLine("its backlog is lost unless the host returns: "
                + $"{Readable.Bytes(forgotten.BacklogBytes)} at its last report, and any lines read since");
        }

        DecisionWarnings.WarnIfIncomplete(
            client, forgotten.IsStored, forgotten.UnreachedWriters, "expects the node");
        return ExitCodes.Done;
    }
}

using System.CommandLine;
using Weir.Node.Fleet.Cluster.Enrolment;
using Weir.Node.Operate.Requests;
using Weir.Node.OperatingSystem.Logging;
using Weir.Node.OperatingSystem.Terminal;

namespace Weir.Node.Fleet.Cluster.Commands;

/// <summary><c>weir cluster hosts</c> lists the enrolled hosts with their status and backlog.</summary>
internal static class HostsCommand
{
    public const string Path = "/api/v1/hosts";

    public static Command Create()
    {
        var json = new Option<bool>("--json") { Description = "Print the API response as JSON." };
        var state = new Option<string[]>("--state") { Description = "Only hosts in this state. Can be repeated." };
        state.AcceptOnlyFromAmong("alive", "stopped", "missing", "rejected", "unknown", "retired", "revoked");
        var command = new Command("hosts", "List the enrolled hosts with their status and last backlog.")
        {
            state, json,
        };
        return AdminCommands.Asking(command, async (parsed, client, cancel) =>
        {
            var states = parsed.GetValue(state) ?? [];
            if (parsed.GetValue(json) && states.Length == 0) return await client.PrintAsync(Path, cancel);

            var hosts = await client.GetAsync<List<EnrolledHost>>(Path, cancel);
            if (states.Length > 0) hosts = hosts.FindAll(host => states.Any(wanted => IsIn(host, wanted)));
            if (parsed.GetValue(json)) client.Output.WriteLine(JsonText.Write(hosts));
            else Print(hosts, client.Screen);
            return ExitCodes.Done;
        });
    }

    /// <summary>Prints the table of hosts. On a terminal, hosts with problems come first. Piped output has plain
    /// values, and keeps the given order.</summary>
    public static void Print(IEnumerable<EnrolledHost> hosts, Screen screen)
    {
        var isTerminal = screen.Width is not null;
        var table = new TextTable(
            "host", new Column("id") { IsWhole = true }, "state", "since", "status", "last seen", "backlog");
        foreach (var host in isTerminal ? hosts.OrderBy(host => host.GetRank()) : hosts)
        {
            var state = host.IsRevoked ? new Cell("revoked", Tone.Bad) : "enrolled";
            var bound = host.IsLowerBound && isTerminal ? "≥ " : "";
            table.Add(
                host.Name, host.Id, state, $"{host.Since:u}", host.Status ?? "-",
                host.LastSeen is { } seen ? $"{bound}{seen:u}" : "-",
                host.BacklogBytes > 0 ? bound + Readable.Bytes(host.BacklogBytes)
                    : host.HasUndeliveredData ? "other data" : "-");
        }

        table.Print(screen);
    }

    private static bool IsIn(EnrolledHost host, string state) =>
        state == "revoked" ? host.IsRevoked : host.Status == state;
}

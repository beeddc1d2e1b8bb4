using System.CommandLine;
using Weir.Node.Fleet.Cluster.Enrolment;
using Weir.Node.Operate.Requests;
using Weir.Node.OperatingSystem.Terminal;
using Weir.Routing.Configuration.Values;
using static Weir.Node.Operate.Requests.AdminCommands;
using static Weir.Node.Operate.Requests.DecisionWarnings;

namespace Weir.Node.Fleet.Cluster.Commands;

/// <summary><c>weir cluster history</c>, <c>revoke</c>, <c>tokens</c> and <c>limit</c>: the commands that list and make
/// cluster decisions.</summary>
internal static class ClusterDecisionCommands
{
    public static Command CreateHistory()
    {
        var json = new Option<bool>("--json") { Description = "Print the API response as JSON." };
        return Asking(new Command("history", "List who paused, discarded, revoked or forgot what, and when.") { json },
            async (parsed, client, cancel) =>
            {
                const string Path = "/api/v1/history";
                if (parsed.GetValue(json)) return await client.PrintAsync(Path, cancel);
                var table = new TextTable(new Column("time") { IsWhole = true }, "token", "writer", "action", "target");
                foreach (var one in await client.GetAsync<List<HistoryEntry>>(Path, cancel))
                    table.Add($"{one.Time:u}", one.Actor is "" ? "-" : one.Actor, one.Writer, one.Action, one.Target);
                table.Print(client.Screen);
                return ExitCodes.Done;
            });
    }

    public static Command CreateRevoke()
    {
        var host = new Argument<string>("HOST") { Description = "Name or id, from `weir cluster hosts`." };
        return Asking(new Command("revoke", "Permanently revoke a host, so that writers reject its data.") { host },
            async (parsed, client, cancel) =>
            {
                var revoked = await client.PostAsync<HostRevoked>(
                    $"/api/v1/hosts/{Uri.EscapeDataString(parsed.GetValue(host)!)}/revoke", null, cancel);
                client.Output.WriteLine(Readable.Line($"host {revoked.Name} ({revoked.Id}) is revoked"));
                WarnIfIncomplete(client, revoked.IsStored, revoked.UnreachedWriters, "accepts the host");
                return ExitCodes.Done;
            });
    }

    public static Command CreateTokens()
    {
        const string Path = "/api/v1/tokens";
        var json = new Option<bool>("--json") { Description = "Print the API response as JSON." };
        var name = new Argument<string>("NAME")
        {
            Description = "The token's name. unnamed-host, unnamed-writer or unnamed-operator revokes all unnamed "
                + "tokens of that role, including future ones.",
        };
        var revoke = new Command("revoke",
            "Permanently revoke a token. Nodes that joined with it stay enrolled.") { name };
        var list = new Command("tokens", "List the cluster's tokens, or revoke one.") { json, revoke };
        var options = new AdminClient.Options();
        options.AddTo(list);
        list.SetAction((parsed, stop) => options.AskAsync(parsed, async (client, cancel) =>
        {
            if (parsed.GetValue(json)) return await client.PrintAsync(Path, cancel);
            var table = new TextTable(new Column("token") { IsWhole = true }, "role", "tenants", "state", "expires");
            foreach (var token in await client.GetAsync<List<ListedToken>>(Path, cancel))
            {
                var (tenants, expires) = token.ExpiresAt is { } at
                    ? (string.Join(", ", token.Tenants.DefaultIfEmpty("(all)")), $"{at:u}") : ("-", "-");
                table.Add(token.Name, token.Role, tenants, token.State, expires);
            }

            table.Print(client.Screen);
            return ExitCodes.Done;
        }, stop));
        revoke.SetAction((parsed, stop) => options.AskAsync(parsed, async (client, cancel) =>
        {
            var revoked = await client.PostAsync<TokenRevoked>(
                $"{Path}/{Uri.EscapeDataString(parsed.GetValue(name)!)}/revoke", null, cancel);
            client.Output.WriteLine(Readable.Line($"token {revoked.Name} is revoked"));
            WarnIfIncomplete(client, revoked.IsStored, revoked.UnreachedWriters, "accepts the token");
            return ExitCodes.Done;
        }, stop));
        return list;
    }

    public static Command CreateLimit()
    {
        var tenant = new Argument<string>("TENANT") { Description = "The tenant id." };
        var rate = new Argument<string>("RATE")
        {
            Description = "Log bytes per second to each endpoint, such as 4MiB. 0 restores the configured limit.",
        };
        var burst =
            new Option<string?>("--burst") { Description = "Maximum burst size. Default: RATE." };
        return Asking(
            new Command("limit", "Set a tenant's rate limit across all writers.") { tenant, rate, burst },
            async (parsed, client, cancel) =>
            {
                var perSecond = BytesOf(parsed.GetValue(rate)!);
                var limited = await client.PostAsync<TenantLimited>(
                    $"/api/v1/tenants/{Uri.EscapeDataString(parsed.GetValue(tenant)!)}/limit?rate={perSecond}"
                    + $"&burst={(parsed.GetValue(burst) is { } text ? BytesOf(text) : perSecond)}", null, cancel);
                client.Output.WriteLine(Readable.Line(limited.RateBytes > 0
                    ? $"tenant {limited.Tenant} is limited to {Readable.Bytes(limited.RateBytes)} per second"
                    : $"tenant {limited.Tenant} uses the configured limits"));
                if (limited is { IsUnknown: true, RateBytes: > 0 })
                {
                    var removal = client.Screen.Suggest("weir cluster limit", limited.Tenant, "0");
                    client.Errors.WriteLine(Readable.Line(
                        $"weir: the tenant {limited.Tenant} is unknown: it is not configured, and no running node has "
                        + $"its data; see {client.Screen.Suggest("weir tenants")}, or undo it with {removal}"));
                }

                WarnIfIncomplete(client, limited.IsStored, limited.UnreachedWriters, "keeps the former limit");
                return ExitCodes.Done;
            });
    }

    private static long BytesOf(string text) => text == "0" ? 0
        : ByteSize.TryParse(text, out var size, out var problem) ? size.Bytes
        : throw new AdminRefusalException($"{text}: {problem}");
}

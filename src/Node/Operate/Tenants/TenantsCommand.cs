using System.CommandLine;
using Weir.Node.Operate.Requests;
using Weir.Node.OperatingSystem.Logging;
using Weir.Node.OperatingSystem.Terminal;
using Weir.Routing.Cluster.Overview;

namespace Weir.Node.Operate.Tenants;

/// <summary><c>weir tenants</c>: one row for each tenant and endpoint.</summary>
internal static class TenantsCommand
{
    public static Command Create()
    {
        var options = new AdminClient.Options();
        var json = new Option<bool>("--json") { Description = "Print JSON." };
        var command = new Command("tenants", "List each tenant's rate, backlog, limit and credential source.")
        {
            json,
        };
        options.AddTo(command, canBeWatched: true);
        command.SetAction((parsed, cancel) => options.AskAsync(parsed, async (client, token) =>
        {
            var answer = await client.GetAsync<TenantsAnswer>(TenantRoutes.Path, token);
            if (parsed.GetValue(json)) client.Output.WriteLine(JsonText.Write(answer));
            else if (answer.Tenants.Count > 0) Print(answer, client.Screen);
            else if (answer.Missing?.Count > 0) client.Screen.WriteLine("No running node has data of a tenant.");
            else client.Screen.WriteLine("No tenant is configured or has sent data.");
            client.PrintMissing(answer.Missing);
            return ExitCodes.Done;
        }, cancel));
        return command;
    }

    private static void Print(TenantsAnswer answer, Screen screen)
    {
        var table = new TextTable(
            "tenant", new Column("destination") { LeftOut = 3 }, "endpoint", new Column("state") { IsWhole = true },
            "rate", "backlog", new Column("limit") { LeftOut = 2 }, "credentials",
            new Column("last error") { Wanted = 30 });
        foreach (var row in answer.Tenants)
        {
            var limit = row.LimitBytesPerSecond switch
            {
                null => "",
                0 => "none",
                var bytes => $"{Readable.Bytes(bytes.Value)}/s",
            };
            table.Add(
                row.Tenant, row.Destination, row.Endpoint,
                new Cell(row.State, row.State is "idle" or "sending" or "skipped" ? Tone.Plain : Tone.Warning),
                $"{Readable.Bytes(row.BytesPerSecond)}/s", Readable.Bytes(row.BacklogBytes), limit, row.Credentials,
                new Cell(row.LastError, row.LastError.Length > 0 ? Tone.Bad : Tone.Plain));
        }

        table.Print(screen);
        if (answer.Tenants.Any(row => row.State == TenantReport.UnknownState))
        {
            screen.WriteLine("unknown: the tenant has a limit, but is not configured and has no lane. To remove the "
                + $"limit, run {screen.Suggest("weir cluster limit TENANT 0")}.");
        }

        if (answer.LanesOmitted > 0)
            screen.WriteLine($"{answer.LanesOmitted} lanes with smaller backlogs are missing from these sums.");
    }
}

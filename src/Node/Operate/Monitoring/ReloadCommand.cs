using System.CommandLine;
using System.Text.Json;
using Weir.Node.Operate.Requests;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Node.OperatingSystem.LocalService;
using Weir.Node.OperatingSystem.Terminal;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Operate.Monitoring;

/// <summary><c>weir reload</c> makes a node reload its configuration, and prints any errors.</summary>
internal static class ReloadCommand
{
    private static readonly string[] ClosedPortCodes =
    [
        ListenerFaults.AddressInUse.Code, ListenerFaults.PortDenied.Code, ListenerFaults.AddressUnavailable.Code,
        ListenerFaults.SocketMismatch.Code, ListenerFaults.CredentialsUnusable.Code,
    ];

    public static Command Create()
    {
        var options = new AdminClient.Options();
        var command = new Command("reload", "Reload a running node's configuration.");
        options.AddTo(command);
        command.SetAction((parsed, cancel) => options.AskAsync(parsed, async (client, token) =>
        {
            var (isDone, text) = await client.PostTextAsync(ProbePaths.Reload, token);
            var output = isDone ? client.Output : client.Errors;
            foreach (var line in text.Split('\n')) output.WriteLine(Readable.Line(line));
            if (isDone) await PrintClosedPortsAsync(client, token);
            await PrintIdleSettingsAsync(options.HasAddress(parsed), client);
            return isDone ? ExitCodes.Done : ExitCodes.Failed;
        }, cancel));
        return command;
    }

    /// <summary>Names the listeners that cannot listen. They do not fail a reload, because they keep trying.</summary>
    private static async Task PrintClosedPortsAsync(AdminClient client, CancellationToken cancel)
    {
        try
        {
            using var components = JsonDocument.Parse(await client.GetTextAsync("/api/v1/components", cancel));
            foreach (var component in components.RootElement.EnumerateArray())
            {
                foreach (var fault in component.GetProperty("health").GetProperty("faults").EnumerateArray())
                {
                    if (!ClosedPortCodes.Contains(fault.GetProperty("code").ToString())) continue;
                    var text = $"{fault.GetProperty("cause")}; {fault.GetProperty("remedy")}";
                    client.Errors.WriteLine(Readable.Line($"weir: warning: {component.GetProperty("id")}: {text}"));
                }
            }
        }
        catch (Exception failed) when (failed is AdminRefusalException or HttpRequestException or JsonException)
        {
            // The reload has succeeded, even if this caller may not list the components.
        }
    }

    /// <summary>If the node is the local systemd service, warns about the environment variables of its unit that have
    /// no effect despite the reload, such as those that need a restart.</summary>
    private static async Task PrintIdleSettingsAsync(bool hasAddress, AdminClient client)
    {
        foreach (var setting in await UnitEnvironment.FindIdleSettingsAsync(hasAddress ? client.Address : null))
            client.Errors.WriteLine(Readable.Line($"weir: warning: {setting.Cause}: {setting.Remedy}"));
    }
}

using System.CommandLine;
using Weir.Node.Operate.Requests;
using Weir.Node.OperatingSystem.Http.Clients;
using Weir.Node.OperatingSystem.Terminal;
using Weir.Routing.Foundation.Text;

namespace Weir.Node.Operate.Monitoring;

/// <summary><c>weir health</c> exits with 0 if the node is ready. A container's health check runs it.</summary>
internal static class HealthCommand
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(3);

    public static Command Create()
    {
        var address = AdminAddress.Option();
        var command = new Command("health", "Check whether a running node is ready.") { address };
        command.SetAction(async (parsed, cancel) =>
        {
            var given = new DisplayUrl(parsed.GetValue(address)!);
            try
            {
                using var client = await AdminConnection.CreateAsync(parsed, address, null, Patience, cancel);
                client.Timeout = Patience;
                using var answer = await client.GetAsync("-/ready", cancel);
                parsed.InvocationConfiguration.Output.WriteLine(
                    (await answer.Content.ReadAsStringAsync(cancel)).TrimEnd());
                return answer.IsSuccessStatusCode ? ExitCodes.Done : ExitCodes.Failed;
            }
            catch (IOException down)
            {
                parsed.InvocationConfiguration.Error.WriteLine($"weir: {down.Message}");
                return ExitCodes.Failed;
            }
            catch (UriFormatException)
            {
                parsed.InvocationConfiguration.Error.WriteLine(AdminAddress.ProblemOf(given));
                return ExitCodes.Misused;
            }
            catch (HttpRequestException unreachable)
            {
                parsed.InvocationConfiguration.Error.WriteLine(
                    $"weir: cannot reach a node at {given.Brief}: {FailureText.Of(unreachable)}");
                return ExitCodes.Failed;
            }
            catch (TaskCanceledException) when (!cancel.IsCancellationRequested)
            {
                parsed.InvocationConfiguration.Error.WriteLine(
                    $"weir: no response from {given.Brief} in {Patience.TotalSeconds} s");
                return ExitCodes.Failed;
            }
        });
        return command;
    }
}

using System.CommandLine;
using Weir.Node.Operate.Requests;
using Weir.Node.OperatingSystem.Terminal;

namespace Weir.Node.Operate.Nodes;

/// <summary><c>weir lanes accept</c> tells Weir to trust an endpoint's success response. Weir distrusts a response that
/// has changed, or that an invalid test request gets too, because another server may be answering.</summary>
internal static class AcceptCommand
{
    private const string Question = "If another site is answering, the lane's data will be lost. Accept its response?";

    public static Command Create(AdminClient.Options options, TextReader? terminal)
    {
        var id = new Argument<string>("LANE") { Description = "A lane id from `weir lanes`." };
        var yes = new Option<bool>("--yes", "-y") { Description = "Do not ask for confirmation on a terminal." };
        var command = new Command("accept", "Trust an endpoint's changed or unverified response.") { id, yes };
        command.SetAction((parsed, cancel) => options.AskAsync(parsed, async (client, token) =>
        {
            if (terminal is not null && !parsed.GetValue(yes))
            {
                var isConfirmed = await Confirmation.AskAsync(Question, terminal, client, token);
                if (!isConfirmed) throw new AdminRefusalException("nothing was accepted");
            }

            return await AcceptAsync(parsed.GetValue(id)!, client, token);
        }, cancel));
        return command;
    }

    private static async Task<int> AcceptAsync(string lane, AdminClient client, CancellationToken cancel)
    {
        var path = $"/api/v1/lanes/{Uri.EscapeDataString(lane)}/accept";
        var done = await client.PostAsync<LaneRetried>(path, null, cancel);
        if (done.Nodes.Count > 0)
            client.Output.WriteLine($"lane {lane} accepts the endpoint's response on {string.Join(", ", done.Nodes)}");
        if (done.Errors.Count > 0) throw new AdminRefusalException(string.Join("; ", done.Errors));
        if (done.Nodes.Count == 0)
            throw LanesCommand.CreateRefusal(client, $"lane {lane} has no changed or unverified response");
        return ExitCodes.Done;
    }
}

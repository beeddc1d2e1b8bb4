using System.CommandLine;
using Weir.Node.Operate.Requests;
using Weir.Node.OperatingSystem.Terminal;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Foundation.Loops;

namespace Weir.Node.Operate.Top;

/// <summary><c>weir top</c> shows a live view of the cluster in a terminal.</summary>
internal static class TopCommand
{
    public static Command Create()
    {
        var options = new AdminClient.Options();
        var command = new Command("top", "Watch problems, lanes, nodes and dead letters live; ? lists the keys.");
        options.AddTo(command);
        command.SetAction((parsed, cancel) => options.AskAsync(parsed, async (client, token) =>
        {
            if (Console.IsInputRedirected || client.Screen.Width is null)
            {
                throw new AdminRefusalException(
                    $"`weir top` needs a terminal: use {client.Screen.Suggest("weir status")} in scripts");
            }

            // Report a wrong address or token before going full-screen. Every local user may read the overview.
            await client.GetTextAsync("/api/v1/destinations", token);
            using var stop = CancellationTokenSource.CreateLinkedTokenSource(token);
            await RunAsync(client, stop);
            return ExitCodes.Done;
        }, cancel));
        return command;
    }

    private static async Task RunAsync(AdminClient client, CancellationTokenSource stop)
    {
        var changed = new Signal();
        var picture = new TopPicture(client, changed);
        using var terminal = new FullScreen(changed, stop.Cancel);
        var reading = picture.ReadAsync(stop.Token);
        while (!picture.State.IsOver && !stop.IsCancellationRequested)
        {
            var frame = new TopFrame(picture.State, FullScreen.Size, client.Screen.HasColour);
            FullScreen.Draw(frame.Render(picture.Data, picture.Failure));
            await Supervision.EndedAsync(changed.WaitAsync(stop.Token).AsTask());
            while (terminal.TryReadKey(out var key)) picture.Press(key);
        }

        await stop.CancelAsync();
        await Supervision.EndedAsync(reading);
    }
}

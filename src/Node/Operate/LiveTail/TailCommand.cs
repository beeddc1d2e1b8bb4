using System.CommandLine;
using System.Text.Json;
using Weir.Node.Operate.Requests;
using Weir.Node.OperatingSystem.Terminal;
using Weir.Routing.Foundation.Text;

namespace Weir.Node.Operate.LiveTail;

/// <summary><c>weir tail service=api error</c>: lines of all nodes as they are read.</summary>
internal static class TailCommand
{
    public static Command Create()
    {
        var options = new AdminClient.Options();
        var filter = new FilterArgument("Lines to show");
        var json = new Option<bool>("--json") { Description = "Print one JSON object per line." };
        var command = new Command("tail", "Stream lines from all nodes as they are read.") { json };
        filter.AddTo(command);
        options.AddTo(command);
        command.SetAction((parsed, cancel) => options.AskAsync(parsed, async (client, token) =>
        {
            if (filter.FindOptionMistake(parsed) is { } mistake) throw new AdminRefusalException(mistake);
            if (FilterHints.IsInteractive(client))
                await FilterHints.PrintAsync(client, "tail", filter.ListTerms(parsed), foundNothing: false, token);
            var tail = new TailEvents(client, filter.TextOf(parsed), (line, _) =>
                client.Output.WriteLine(parsed.GetValue(json) ? line.GetRawText() : TextOf(line)))
            {
                OpenedAsync = gap => gap is null ? Task.CompletedTask : client.Errors.WriteLineAsync(
                    $"weir: reconnected; the lines of the last {Amount.Time(gap.Value)} are missing here"),
            };
            using var stop = OutputPipe.CancelWhenClosed(client.Output, token);
            try
            {
                await tail.FollowAsync(stop.Token);
                return 1;
            }
            catch (OperationCanceledException) when (stop.IsCancellationRequested)
            {
                return 0; // the user stopped the tail
            }
        }, cancel));
        return command;
    }

    private static string TextOf(JsonElement line)
    {
        var labels = line.GetProperty("labels").EnumerateObject()
            .Select(label => $"{label.Name}={label.Value.GetRawText()}");
        var route = line.TryGetProperty("endpoints", out var endpoints)
            ? $"[to {string.Join(", ", endpoints.EnumerateArray())}] " : "";
        return Readable.Line($"{route}{{{string.Join(", ", labels)}}} {line.GetProperty("line").GetString()}");
    }
}

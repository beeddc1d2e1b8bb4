using Weir.Node.Operate.Requests;
using Weir.Node.OperatingSystem.Logging;
using Weir.Node.OperatingSystem.Terminal;
using Weir.Routing.Foundation.Text;

namespace Weir.Node.Operate.Nodes;

/// <summary><c>weir lanes discard --streams</c> lists the selected streams of a backlog, and discards them after a
/// confirmation.</summary>
/// <param name="node">Null for all nodes.</param>
internal sealed class StreamDiscard(string lane, string selector, string? node, AdminClient client)
{
    private readonly string _path = $"/api/v1/lanes/{Uri.EscapeDataString(lane)}/discard-streams"
        + $"?selector={Uri.EscapeDataString(selector)}&node={Uri.EscapeDataString(node ?? "")}";

    /// <param name="terminal">The input for the confirmation. Null if the command is not interactive.</param>
    public async Task<int> RunAsync(bool isConfirmed, TextReader? terminal, CancellationToken cancel)
    {
        var found = await client.PostAsync<StreamsDiscarded>($"{_path}&preview=true", null, cancel);
        if (found.Errors.Count > 0)
        {
            throw new AdminRefusalException(
                $"nothing was discarded: {string.Join("; ", found.Errors)}; to ask only one node, add --node");
        }

        if (found.Streams.Count == 0 && !found.HasMore)
            throw LanesCommand.CreateRefusal(client, $"the backlog of lane {lane} has no such streams");
        Print(found);
        if (!isConfirmed) await ConfirmAsync(found, terminal, cancel);

        var entries = 0L;
        StreamsDiscarded done;
        do
        {
            done = await client.PostAsync<StreamsDiscarded>(_path, null, cancel);
            entries += done.Streams.Sum(one => one.Entries);
        }
        while (done.HasMore && done.Errors.Count == 0);

        var result = $"{entries} entries of lane {lane} were discarded";
        if (done.Errors.Count > 0) throw new AdminRefusalException($"{result}, but {string.Join("; ", done.Errors)}");
        client.Output.WriteLine(result);
        return ExitCodes.Done;
    }

    private void Print(StreamsDiscarded found)
    {
        var table = new TextTable("lines", "bytes", new Column("stream") { IsWhole = true });
        foreach (var (stream, entries, bytes) in found.Streams)
            table.Add(Readable.Count(entries), Readable.Bytes(bytes), stream.Length > 0 ? stream : "other streams");
        table.Print(client.Screen);
        if (found.HasMore) client.Screen.WriteLine("The backlog is large, so this covers only its oldest part.");
    }

    private async Task ConfirmAsync(StreamsDiscarded found, TextReader? terminal, CancellationToken cancel)
    {
        var amount = (found.HasMore ? "at least " : "") + Amount.Of(found.Streams.Sum(one => one.Entries), "line");
        if (terminal is null)
            throw new AdminRefusalException($"this permanently deletes {amount}: add --yes to confirm");
        if (!await Confirmation.AskAsync($"Discard {amount}? This cannot be undone.", terminal, client, cancel))
            throw new AdminRefusalException("nothing was discarded");
    }
}

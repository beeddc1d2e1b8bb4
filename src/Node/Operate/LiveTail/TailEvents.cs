using System.Text.Json;
using Weir.Node.Operate.Requests;
using Weir.Node.OperatingSystem.Terminal;
using Weir.Routing.Cluster.Membership;

namespace Weir.Node.Operate.LiveTail;

/// <summary>Reads the events of a live tail for a command. In a terminal it reconnects after a failure, unless the node
/// has ended the tail to make room for another. In a pipe it ends with the connection, so that a script notices the
/// gap.</summary>
/// <param name="take">Gets each line, and the name of its node.</param>
internal sealed class TailEvents(AdminClient client, string filter, Action<JsonElement, string> take)
{
    /// <summary>A node sends a comment every 5 s, so a connection that is silent for this long is broken.</summary>
    private static readonly TimeSpan SilenceMax = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(2);

    private DateTimeOffset _heardAt;
    private bool _isEvicted;

    public bool ReadsEntries { get; init; }

    /// <summary>Runs after each connect. Its argument is the length of the gap, or null for the first
    /// connection.</summary>
    public Func<TimeSpan?, Task> OpenedAsync { get; init; } = _ => Task.CompletedTask;

    private static DateTimeOffset Now => TimeProvider.System.GetUtcNow();

    /// <exception cref="AdminRefusalException">The node has rejected the tail.</exception>
    public async Task FollowAsync(CancellationToken cancel)
    {
        var tail = await OpenAsync(isFirst: true, cancel);
        while (true)
        {
            var reason = await ReadAsync(tail, cancel);
            var reconnects = client.Screen.Width is not null && !_isEvicted;
            Say(reconnects ? $"{reason}; reconnecting" : reason);
            if (!reconnects) return;
            tail = await ReopenAsync(cancel);
        }
    }

    private async Task<Stream> OpenAsync(bool isFirst, CancellationToken cancel)
    {
        var path = $"/api/v1/tail?selector={Uri.EscapeDataString(filter)}";
        if (ReadsEntries) path += "&entries=true";
        if (OutputPipe.MayOutliveReader) path += "&evictable=true";
        var tail = await client.OpenAsync(path, cancel);
        var isReady = false;
        try
        {
            await OpenedAsync(isFirst ? null : Now - _heardAt);
            _heardAt = Now;
            isReady = true;
            return tail;
        }
        finally
        {
            if (!isReady) await tail.DisposeAsync();
        }
    }

    private async Task<Stream> ReopenAsync(CancellationToken cancel)
    {
        while (true)
        {
            await Task.Delay(RetryDelay, TimeProvider.System, cancel);
            try
            {
                return await OpenAsync(isFirst: false, cancel);
            }
            catch (Exception failure) when (failure is HttpRequestException or IOException or TaskCanceledException
                or AdminRefusalException { IsTemporary: true })
            {
                cancel.ThrowIfCancellationRequested();
            }
        }
    }

    /// <returns>Why the tail has ended.</returns>
    private async Task<string> ReadAsync(Stream tail, CancellationToken cancel)
    {
        using var reader = new StreamReader(tail);
        using var silence = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        for (var name = ""; ;)
        {
            string? text;
            try
            {
                silence.CancelAfter(SilenceMax);
                text = await reader.ReadLineAsync(silence.Token);
                silence.CancelAfter(Timeout.InfiniteTimeSpan); // a pager can block the output for any time
            }
            catch (Exception broken) when (broken is IOException or OperationCanceledException)
            {
                cancel.ThrowIfCancellationRequested();
                return "the connection to the node is broken";
            }

            if (text is null) return "the node ended the tail";
            _heardAt = Now;
            if (text.StartsWith("event: ", StringComparison.Ordinal)) name = text["event: ".Length..];
            _isEvicted = name == "evicted";
            if (_isEvicted) return "the node has too many open tails, and ended the oldest to make room";
            var isKnown = name is "line" or "lost" or "refused";
            if (!isKnown || !text.StartsWith("data: ", StringComparison.Ordinal)) continue;
            using var document = JsonDocument.Parse(text.AsMemory("data: ".Length));
            var data = document.RootElement;
            var node = data.GetProperty("node_name").ToString();
            if (name == "line") take(data, node);
            else if (name == "refused") Say($"cannot tail node {node}: {data.GetProperty("reason")}");
            else Say($"{data.GetProperty("lines")} lines of node {node} were not shown: too many at once");
        }
    }

    private void Say(string note) => client.Errors.WriteLine(Readable.Line($"weir: {note}"));
}

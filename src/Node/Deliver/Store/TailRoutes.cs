using System.Buffers;
using System.Net.WebSockets;
using System.Text.Json;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Node.OperatingSystem.Logging;
using Weir.Routing.Expressions.LogQl;

namespace Weir.Node.Deliver.Store;

/// <summary>Loki's <c>tail</c>: a WebSocket that gets the latest lines of a log query, and then new ones.</summary>
internal sealed class TailRoutes(TailHub hub, StoreReader reader, QueryGate gate, TimeProvider time) : IAdminRoutes
{
    /// <summary>Stored entries per message, as in Loki.</summary>
    private const int MessageEntriesMax = 100;

    public void Map(IEndpointRouteBuilder routes) => routes.MapGet("/loki/api/v1/tail", TailAsync);

    private async Task TailAsync(HttpContext context)
    {
        if (!context.WebSockets.IsWebSocketRequest)
        {
            await LokiAnswer.RefuseAsync(context, "tail requires a WebSocket connection");
            return;
        }

        // A start in the future is no error: the client's clock may be ahead.
        var request = await QueryRequest.ReadAsync(context, time, QueryRoutes.HourNanoseconds);
        if (!request.TryCheckLimit(QueryRoutes.LimitDefault, int.MaxValue, out var fault) || request.From < 0)
        {
            await LokiAnswer.RefuseAsync(context, fault.Length > 0 ? fault : QueryRequest.MalformedTime);
            return;
        }

        try
        {
            var lines = LogQlParser.Parse(request.Query) as LogQuery
                ?? throw new LogQlException(request.Query, 0, "tail does not support metric queries");
            var query = new EntryQuery(lines, request.From, QueryRequest.Behind(request.To))
            {
                DetectsLevel = request.DetectsLevel,
            };

            // Following begins before the store is read, so that no push falls between the two.
            using var follower = hub.Follow(StoreRoutes.TenantOf(context));
            if (await ReadStoredAsync(context, query, request.Limit) is { } stored)
                await FollowAsync(context, query, stored, follower);
        }
        catch (Exception refused) when (refused is LogQlException or StoreLimitException)
        {
            await LokiAnswer.RefuseAsync(context, refused.Message);
        }
    }

    /// <returns>The latest entries, oldest first. Null if <see cref="QueryGate"/> has rejected the query or it has
    /// timed out.</returns>
    private async Task<List<FoundEntry>?> ReadStoredAsync(HttpContext context, EntryQuery query, int limit)
    {
        List<FoundEntry>? stored = null;
        await gate.RunAsync(context, _ =>
        {
            var selection = new LineSelection(isForward: false, Math.Min(limit, QueryRoutes.LimitMax));
            reader.Select(StoreRoutes.TenantOf(context), query, selection, context.RequestAborted);
            stored = [.. selection.Entries.Reverse()];
            return Task.CompletedTask;
        });
        return stored;
    }

    private async Task FollowAsync(
        HttpContext context, EntryQuery query, List<FoundEntry> stored, TailHub.Follower follower)
    {
        using var socket = await context.WebSockets.AcceptWebSocketAsync();
        using var closed = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted);
        var listening = ListenAsync(socket, closed);
        try
        {
            // One stream element per entry keeps the order of time across streams.
            foreach (var chunk in stored.Chunk(MessageEntriesMax))
                await SendAsync(socket, chunk.Chunk(1), dropped: 0, closed.Token);
            var lastRead = stored.Max(entry => (long?)entry.Push);
            stored.Clear();
            await foreach (var (id, push) in follower.Pushes.ReadAllAsync(closed.Token))
            {
                var (entries, dropped) = (new List<FoundEntry>(), follower.TakeDropped());
                reader.ReadPush(push.Body.Span, query, entries.Add);
                // If the initial query has already read this push, drop the lines that it returned, which are those
                // within its period.
                if (id <= lastRead)
                    entries.RemoveAll(line => line.Timestamp >= query.From && line.Timestamp < query.To);
                var streams = entries.GroupBy(entry => StoreSeries.KeyOf(entry.Labels), StringComparer.Ordinal);
                if (entries.Count > 0 || dropped > 0) await SendAsync(socket, streams, dropped, closed.Token);
            }
        }
        catch (Exception gone) when (gone is OperationCanceledException or WebSocketException)
        {
            // The client has disconnected.
        }

        await closed.CancelAsync();
        await listening;
    }

    /// <summary>Waits for the client's close message. Clients send nothing else.</summary>
    private static async Task ListenAsync(WebSocket socket, CancellationTokenSource closed)
    {
        var buffer = new byte[256];
        try
        {
            ValueWebSocketReceiveResult received;
            do received = await socket.ReceiveAsync(buffer.AsMemory(), closed.Token);
            while (received.MessageType != WebSocketMessageType.Close);

            await socket.CloseOutputAsync(WebSocketCloseStatus.NormalClosure, "", closed.Token);
        }
        catch (Exception gone) when (gone is OperationCanceledException or WebSocketException)
        {
            // The client has disconnected without a close message.
        }

        await closed.CancelAsync();
    }

    private static ValueTask SendAsync(
        WebSocket socket, IEnumerable<IEnumerable<FoundEntry>> streams, int dropped, CancellationToken cancel)
    {
        var buffer = new ArrayBufferWriter<byte>(4096);
        using (var json = new Utf8JsonWriter(buffer, new JsonWriterOptions { Encoder = JsonText.Encoder }))
        {
            json.WriteStartObject();
            json.WriteStartArray("streams");
            foreach (var stream in streams) StreamJson.Write(json, stream);
            json.WriteEndArray();
            if (dropped > 0) json.WriteNumber("dropped_entries_total", dropped);
            json.WriteEndObject();
        }

        return socket.SendAsync(buffer.WrittenMemory, WebSocketMessageType.Text, endOfMessage: true, cancel);
    }
}

using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.Json;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;
using Weir.Node.Operate.Requests;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Node.OperatingSystem.Logging;
using Weir.Protocol.Batches;
using Weir.Protocol.Cluster;
using Weir.Protocol.Loki;
using Weir.Routing.Cluster;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Cluster.Tailing;
using Weir.Routing.Delivery.Destinations;
using Weir.Routing.Delivery.Routes;
using Weir.Routing.Delivery.Tailing;
using Weir.Routing.Expressions.Entries;
using Weir.Routing.Expressions.Filters;
using Weir.Routing.Expressions.LogQl;
using Weir.Routing.Foundation.Text;

namespace Weir.Node.Operate.LiveTail;

/// <summary><c>/api/v1/tail</c>: lines of all nodes as they are read, as server-sent events.</summary>
/// <remarks>A slow reader loses lines and gets their number; delivery does not wait for it.</remarks>
internal sealed class LiveTailRoutes(Participation cluster, TimeProvider time) : IAdminRoutes
{
    /// <summary>The interval of the keep-alive comments that are sent while there are no lines.</summary>
    private static readonly TimeSpan CommentEvery = TimeSpan.FromSeconds(5);

    private readonly LabelSets _labelSets = new();
    private readonly EvictableTails _evictable = new();

    /// <summary>Returns this node's routes; null if it does not know the endpoints, as on a host.</summary>
    public Func<RoutedStreams?> ReadRoutes { get; init; } = () => null;

    public void Map(IEndpointRouteBuilder routes) => routes.MapGet("/api/v1/tail", TailAsync).Describe(static () => new(
        "tail", "Follow the lines of all nodes as they are read", typeof(string),
        ApiParameter.Text("selector", "A search filter. Default: all lines."), ApiParameter.Tenant,
        ApiParameter.Flag("contains", "Match parts of words."),
        ApiParameter.Flag("entries", "Send all lines of each matching entry."),
        ApiParameter.Integer("lines_per_second", "The most lines that each node sends.", 1, int.MaxValue),
        ApiParameter.Flag("evictable", "Let a further client take the place of this one.")) { IsEventStream = true });

    private async Task TailAsync(HttpContext context)
    {
        var query = context.Request.Query["selector"].ToString();
        try
        {
            if (context.Request.Query["contains"] == "true") query = LogFilter.ToContains(query);
            _ = LogFilter.Parse(query);
        }
        catch (LogQlException malformed)
        {
            await AdminServer.TextAsync(context, StatusCodes.Status400BadRequest, $"selector: {malformed.Message}");
            return;
        }

        if (string.IsNullOrWhiteSpace(query)) query = "{}"; // match all
        var rate = context.Request.Query["lines_per_second"].ToString();
        var linesPerSecond = 0;
        if (rate.Length > 0 && !(int.TryParse(rate, NumberStyles.None, CultureInfo.InvariantCulture, out linesPerSecond)
            && linesPerSecond > 0))
        {
            await AdminServer.TextAsync(context, StatusCodes.Status400BadRequest,
                $"lines_per_second={rate}: expected a positive integer");
            return;
        }

        try
        {
            // A reader that is limited to tenants must not end the tails of others.
            var mayEvict = context.Features.Get<TenantScope>() is null;
            while (!await TryServeAsync(context, query, linesPerSecond))
            {
                if (mayEvict && await _evictable.TryEvictAsync()) continue;
                await AdminServer.TextAsync(context, StatusCodes.Status503ServiceUnavailable,
                    $"{TailLimits.FeedsMax} tails are open on this node: close one, or use another node");
                return;
            }
        }
        catch (OperationCanceledException)
        {
            // The client disconnected.
        }
    }

    /// <returns>False if too many tails are open.</returns>
    private async Task<bool> TryServeAsync(HttpContext context, string query, int linesPerSecond)
    {
        var ended = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        try
        {
            return await cluster.Tails.TailAsync(
                query, linesPerSecond, TenantSelections.ReadTenants(context),
                readsEntries: context.Request.Query["entries"] == "true", ServeAsync, context.RequestAborted);
        }
        catch (OperationCanceledException) when (!context.RequestAborted.IsCancellationRequested)
        {
            ended.SetResult(); // free the slot first: the write may block on a stalled client
            await context.Response.WriteAsync("event: evicted\ndata: {}\n\n", context.RequestAborted);
            return true;
        }
        finally
        {
            ended.TrySetResult();
        }

        Task ServeAsync(TailFeed feed, CancellationToken cancel) =>
            context.Request.Query["evictable"] == "true"
                ? _evictable.RunAsync(stop => SendAsync(context, feed, stop), ended.Task, cancel)
                : SendAsync(context, feed, cancel);
    }

    private async Task SendAsync(HttpContext context, TailFeed feed, CancellationToken cancel)
    {
        // Disable Kestrel's minimum data rate. A stalled client loses lines, but blocks nothing.
        if (context.Features.Get<IHttpMinResponseDataRateFeature>() is { } rate) rate.MinDataRate = null;
        context.Response.ContentType = "text/event-stream; charset=utf-8";
        context.Response.Headers.CacheControl = "no-cache";
        // Tell proxies such as nginx not to buffer, which would delay the lines.
        context.Response.Headers["X-Accel-Buffering"] = "no";
        var buffer = new ArrayBufferWriter<byte>(16 * 1024);
        var refused = new HashSet<string>(StringComparer.Ordinal);
        var roster = Roster.Read(
            cluster.Members, TenantSelections.ReadTenants(context),
            isLimited: context.Features.Get<TenantScope>() is not null);
        var names = roster.Names;
        var reader = new Reader(feed.ReadsEntries ? new LiveExceptions() : null, new LineIdentities());
        var showsRoutes = context.Features.Get<TenantScope>() is null; // the endpoints' names are for operators
        buffer.Write(": lines follow\n\n"u8);
        WriteAbsences(buffer, roster);
        while (true)
        {
            await context.Response.Body.WriteAsync(buffer.WrittenMemory, cancel);
            await context.Response.Body.FlushAsync(cancel);
            buffer.ResetWrittenCount();
            var piece = await feed.TakeAsync(CommentEvery, time, cancel);
            if (piece is null) buffer.Write(": no lines\n\n"u8);
            else if (piece.Refused.Length == 0 || refused.Add(piece.Node))
                Write(buffer, piece, names.Of(piece.Node), reader with { Routes = showsRoutes ? ReadRoutes() : null });
        }
    }

    private static void WriteAbsences(ArrayBufferWriter<byte> buffer, Roster roster)
    {
        const int NamedMax = 20;
        var absent = roster.Nodes.Where(node => node.Absence?.IsUnexpected == true);
        foreach (var node in absent.DistinctBy(node => node.Absence!.Name).Take(NamedMax))
        {
            WriteEvent(buffer, "refused", json =>
            {
                json.WriteString("node", node.Id);
                json.WriteString("reason", "it was unreachable when the tail began");
                json.WriteString("node_name", node.Absence!.Name);
            });
        }
    }

    private void Write(ArrayBufferWriter<byte> buffer, TailPiece piece, string nodeName, Reader reader)
    {
        for (var i = 0; i < piece.Lines.Count; i++) Add("line", json => Write(json, piece, i, reader));
        if (piece.Lost > 0) Add("lost", json => json.WriteNumber("lines", piece.Lost));
        if (piece.Refused.Length > 0) Add("refused", json => json.WriteString("reason", piece.Refused));

        void Add(string name, Action<Utf8JsonWriter> write) => WriteEvent(buffer, name, json =>
        {
            json.WriteString("node", piece.Node);
            write(json);
            json.WriteString("node_name", nodeName);
        });
    }

    private void Write(Utf8JsonWriter json, TailPiece piece, int index, Reader reader)
    {
        var (exceptions, names) = reader;
        var line = piece.Lines[index];
        json.WriteString("destination", line.Destination);
        json.WriteString("tenant", line.Tenant);
        // A string, because JSON numbers would lose the nanoseconds.
        json.WriteString("timestamp", line.Timestamp.ToString(CultureInfo.InvariantCulture));
        json.WriteStartObject("labels");
        var labels = new List<Label>();
        if (LabelText.TryParse(line.Stream.Span, labels, out _))
            foreach (var (name, value) in labels) json.WriteString(name, value);
        json.WriteEndObject();
        if (!line.Metadata.IsEmpty) WriteFields(json, line.Metadata.Span);
        var stream = _labelSets.Of([.. labels]);
        WriteEndpoints(json, reader.Routes?.Choose(line.Destination, stream));
        json.WriteString("service", ServiceName.Of(stream));
        Write(json, names.Get(stream, line.Pod));
        json.WriteString("source", StreamOrigin.GetSource(stream));
        json.WriteString("level", line.Level);
        // Decode the bytes first, because a line may not be valid UTF-8.
        json.WriteString("line", Encoding.UTF8.GetString(line.Line.Span));
        if (line.Cut > 0) json.WriteNumber("cut_bytes", line.Cut);
        if (exceptions is null) return;
        json.WriteString("entry", EntrySource.FormatId(line.Entry));
        if (line.IsContext) json.WriteBoolean("is_context", true);

        var key = new LiveExceptions.Key(piece.Node, line.Destination, line.Tenant, line.Entry);
        exceptions.Add(key, line.Line.Span);
        var exception = IsContinued(piece, index) ? null : exceptions.Find(key);
        if (exception is not null) json.WriteString("exception", exception);
    }

    /// <summary>Whether the next line of the piece belongs to the same entry. If so, parsing the stack trace can wait
    /// for that line.</summary>
    private static bool IsContinued(TailPiece piece, int index)
    {
        if (index + 1 == piece.Lines.Count) return false;
        var line = piece.Lines[index];
        var next = piece.Lines[index + 1];
        return next.Entry == line.Entry && next.Destination == line.Destination;
    }

    private static void WriteFields(Utf8JsonWriter json, ReadOnlySpan<byte> metadata)
    {
        // A name can occur twice in metadata. The last value wins, as in Loki.
        var fields = new Dictionary<string, string>(StringComparer.Ordinal);
        for (var pairs = new MetadataReader(metadata); pairs.Read();)
            fields[Encoding.UTF8.GetString(pairs.Name)] = Encoding.UTF8.GetString(pairs.Value);
        json.WriteStartObject("fields");
        foreach (var (name, value) in fields) json.WriteString(name, value);
        json.WriteEndObject();
    }

    private static void Write(Utf8JsonWriter json, LineIdentity identity)
    {
        json.WriteString("display_name", identity.DisplayName);
        if (identity.Scope is not null) json.WriteString("scope", identity.Scope);
        if (identity.Pod is not null) json.WriteString("pod", identity.Pod);
        if (identity.File is not null) json.WriteString("file", identity.File);
        if (identity.Host is not null) json.WriteString("host", identity.Host);
    }

    private static void WriteEndpoints(Utf8JsonWriter json, EndpointChoice? choice)
    {
        if (choice is null) return;

        json.WriteStartArray("endpoints");
        foreach (var endpoint in choice.Endpoints) json.WriteStringValue(DisplayUrl.ShowEndpoint(endpoint));
        json.WriteEndArray();
    }

    private static void WriteEvent(ArrayBufferWriter<byte> buffer, string name, Action<Utf8JsonWriter> write)
    {
        buffer.Write(Encoding.ASCII.GetBytes($"event: {name}\ndata: "));
        using (var json = new Utf8JsonWriter(buffer, new JsonWriterOptions { Encoder = JsonText.Encoder }))
        {
            json.WriteStartObject();
            write(json);
            json.WriteEndObject();
        }

        buffer.Write("\n\n"u8);
    }

    /// <summary>The state with which the lines of one tail are described.</summary>
    /// <param name="Exceptions">Null unless the reader wants entries.</param>
    private sealed record Reader(LiveExceptions? Exceptions, LineIdentities Names)
    {
        public RoutedStreams? Routes { get; init; }
    }
}

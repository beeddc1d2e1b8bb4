using System.Buffers;
using System.Net;
using System.Text;
using System.Text.Json;
using Weir.Protocol.Loki;
using Weir.Protocol.Snappy;

namespace Weir.Bench.Throughput;

/// <summary>Sees a line that arrived. Any thread.</summary>
internal delegate void LineObserver(ReadOnlySpan<byte> line);

/// <summary>A Loki that keeps nothing: answers 204 and counts what it was sent.</summary>
internal sealed class Sink : IAsyncDisposable
{
    private readonly WebApplication _application;
    private readonly long _expected;
    private readonly LineObserver? _observer;
    private readonly TaskCompletionSource _arrived = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private long _entries;
    private long _bytes;
    private long _requests;

    /// <param name="expected">Entries after which <see cref="Arrived"/> completes.</param>
    public Sink(long expected, LineObserver? observer = null)
    {
        _expected = expected;
        _observer = observer;
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel =>
        {
            kestrel.Limits.MaxRequestBodySize = null;
            kestrel.Listen(IPAddress.Loopback, 0);
        });
        _application = builder.Build();
        _application.Run(TakeAsync);
    }

    /// <summary>Gives the status for a push of a tenant, and may take its time. Only what gets 204 is
    /// counted.</summary>
    public Func<string, Task<int>>? Answer { get; init; }

    /// <summary>Checks the tenant and the <c>Authorization</c> header of a push; false answers 401.</summary>
    public Func<string, string, bool>? Authorize { get; init; }

    /// <summary>The observer sees the lines of this tenant alone; null: of all.</summary>
    public string? ObservedTenant { get; init; }

    public Task Arrived => _arrived.Task;

    public long Entries => Interlocked.Read(ref _entries);

    /// <summary>Body bytes: what is on the wire but for the headers.</summary>
    public long Bytes => Interlocked.Read(ref _bytes);

    public long Requests => Interlocked.Read(ref _requests);

    public async Task<Uri> StartAsync()
    {
        await _application.StartAsync();
        return new Uri(new Uri(_application.Urls.First()), "/loki/api/v1/push");
    }

    public ValueTask DisposeAsync() => _application.DisposeAsync();

    private async Task TakeAsync(HttpContext context)
    {
        var length = (int)(context.Request.ContentLength ?? throw new InvalidDataException("no content length"));
        var body = ArrayPool<byte>.Shared.Rent(length);
        await context.Request.Body.ReadExactlyAsync(body.AsMemory(0, length));
        var tenant = context.Request.Headers["X-Scope-OrgID"].ToString();
        context.Response.StatusCode = Answer is null ? StatusCodes.Status204NoContent : await Answer(tenant);
        if (Authorize?.Invoke(tenant, context.Request.Headers.Authorization.ToString()) == false)
            context.Response.StatusCode = StatusCodes.Status401Unauthorized;
        var isTaken = context.Response.StatusCode == StatusCodes.Status204NoContent;
        var observer = ObservedTenant is null || ObservedTenant == tenant ? _observer : null;
        var entries = !isTaken ? 0 : context.Request.HasJsonContentType()
            ? CountJson(body.AsSpan(0, length), observer) : Count(body.AsSpan(0, length), observer);
        ArrayPool<byte>.Shared.Return(body);
        if (!isTaken) return;
        Interlocked.Add(ref _bytes, length);
        Interlocked.Increment(ref _requests);
        if (Interlocked.Add(ref _entries, entries) >= _expected) _arrived.TrySetResult();
    }

    /// <summary>As Fluent Bit sends them: <c>{"streams":[{"values":[["time","line"]]}]}</c>.</summary>
    private static long CountJson(ReadOnlySpan<byte> body, LineObserver? observer)
    {
        const int entryDepth = 4;
        var reader = new Utf8JsonReader(body);
        var entries = 0L;
        while (reader.Read())
        {
            if (reader.TokenType != JsonTokenType.StartArray || reader.CurrentDepth != entryDepth) continue;
            entries++;
            if (reader.Read() && reader.Read()) observer?.Invoke(Encoding.UTF8.GetBytes(reader.GetString()!));
        }

        return entries;
    }

    private static long Count(ReadOnlySpan<byte> body, LineObserver? observer)
    {
        if (!SnappyDecoder.TryGetUncompressedLength(body, out var length)) throw new InvalidDataException("no Snappy");
        var request = ArrayPool<byte>.Shared.Rent(length);
        if (!SnappyDecoder.TryDecompress(body, request, out var written)) throw new InvalidDataException("bad Snappy");
        var reader = new PushRequestReader(request.AsSpan(0, written));
        var entries = 0L;
        for (var token = reader.Read(); token != PushToken.End; token = reader.Read())
        {
            if (token == PushToken.Fault) throw new InvalidDataException($"bad push request: {reader.Fault}");
            if (token != PushToken.Entry) continue;
            entries++;
            observer?.Invoke(reader.Line);
        }

        ArrayPool<byte>.Shared.Return(request);
        return entries;
    }
}

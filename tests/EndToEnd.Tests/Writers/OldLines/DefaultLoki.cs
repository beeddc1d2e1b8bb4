using System.Net.Http.Headers;
using Microsoft.AspNetCore.Http;
using Weir.EndToEnd.Tests.Support;
using Weir.Node.Tests.Deliver.Destinations.Contract;
using Weir.Protocol.Time;
using Weir.Support;

namespace Weir.EndToEnd.Tests.Writers.OldLines;

/// <summary>A Loki with default limits behind a sink: the one that WEIR_LOKI names, or else the imitation.</summary>
internal sealed class DefaultLoki : IDisposable
{
    public const string Tenant = "shop";

    private readonly LokiSink _sink;
    private readonly TaskCompletionSource _halfway = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly LokiRules _rules = new(TimeProvider.System)
    {
        Window = (TimeSpan.FromDays(7), TimeSpan.FromMinutes(10)), StreamsMax = 5000,
    };

    private readonly RealLoki? _real = !NeedsAttribute.Has(Need.Loki) ? null : new RealLoki
    {
        Flags =
        [
            "-server.grpc-max-recv-msg-size-bytes=4194304", "-distributor.max-recv-msg-size=104857600",
            "-distributor.max-decompressed-size=104857600", "-distributor.max-line-size=256KB",
            "-validation.max-label-names-per-series=15", "-validation.max-length-label-name=1024",
            "-validation.max-length-label-value=2048",
        ],
    };

    private int _pushes;

    public DefaultLoki(LokiSink sink)
    {
        _sink = sink;
        sink.Rules = _rules;
        sink.Gateway = PassAsync;
    }

    /// <summary>Completes when some requests are answered, and others are in flight.</summary>
    public Task Halfway => _halfway.Task;

    /// <summary>The gateway has no route to Loki, as while its container is gone.</summary>
    public bool IsClosed { get; set; }

    public Task StartAsync() => _real?.ConnectAsync() ?? Task.CompletedTask;

    /// <summary>Another host sends a current line.</summary>
    public async Task AdvanceAsync(string app)
    {
        var now = UnixNanoseconds.Of(TimeProvider.System.GetUtcNow());
        if (_real is null)
        {
            lock (_rules)
                Assert.Equal(204, _rules.Take([new(Tenant, $"{{app=\"{app}\"}}", now, "other")], 0, _ => { }).Status);
            return;
        }

        var json = $$"""{"streams":[{"stream":{"app":"{{app}}"},"values":[["{{now}}","other"]]}]}""";
        using var content = new StringContent(json, new MediaTypeHeaderValue("application/json"));
        content.Headers.Add("X-Scope-OrgID", Tenant);
        using var answer = await (await _real.ConnectAsync()).PostAsync("loki/api/v1/push", content);
        answer.EnsureSuccessStatusCode();
    }

    /// <summary>Flushes, and lists the stored lines of the trial. The real one shows them a little later.</summary>
    public async Task<List<string>> ListAsync()
    {
        if (_real is null)
        {
            lock (_rules) _rules.Flush();
            return [.. _sink.Arrivals.Select(arrival => arrival.Line)];
        }

        await _real.FlushAsync();
        // A query returns at most 5,000 lines.
        return [.. await _real.QueryAsync(Tenant, "even"), .. await _real.QueryAsync(Tenant, "odd")];
    }

    public void Dispose() => _real?.Dispose();

    private async Task PassAsync(HttpContext context, RequestDelegate next)
    {
        if (IsClosed)
        {
            context.Response.StatusCode = StatusCodes.Status404NotFound;
            return;
        }

        var isPush = HttpMethods.IsPost(context.Request.Method);
        await (_real is not null && (isPush || _sink.AnswersQueries) ? ForwardAsync(context) : next(context));
        if (!isPush || Interlocked.Increment(ref _pushes) != 15) return;
        _halfway.SetResult();
        await Task.Delay(500);
    }

    private async Task ForwardAsync(HttpContext context)
    {
        var asked = context.Request;
        using var request = new HttpRequestMessage(new HttpMethod(asked.Method), asked.Path + asked.QueryString);
        if (HttpMethods.IsPost(asked.Method)) request.Content = new StreamContent(asked.Body);
        request.Content?.Headers.ContentType = new MediaTypeHeaderValue("application/x-protobuf");
        foreach (var (name, value) in asked.Headers.Where(header => header.Key.StartsWith("X-")))
            request.Headers.Add(name, $"{value}");

        using var answer = await (await _real!.ConnectAsync()).SendAsync(request);
        context.Response.StatusCode = (int)answer.StatusCode;
        if (context.Response.StatusCode != 204) await answer.Content.CopyToAsync(context.Response.Body);
    }
}

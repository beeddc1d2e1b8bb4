using System.Net;
using System.Text;
using Weir.Node.Collect.Sources.Push;
using Weir.Routing.Pipeline.Components;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Sources.Push;

/// <summary>Senders that were told to push again, or that went away before they were told anything.</summary>
public sealed class PushRetryTests : IAsyncLifetime
{
    private static readonly TimeSpan PutOffAfter = TimeSpan.FromSeconds(8);

    private readonly ManualTime _time = new();
    private readonly CollectingReceiver _receiver = new();
    private readonly MemoryPositions _positions = new();
    private readonly RecordingHost _host;
    private readonly CancellationTokenSource _stop = new();
    private readonly HttpClient _client = new();
    private Task _running = Task.CompletedTask;
    private ApiSource _source = null!;

    public PushRetryTests() => _host = new RecordingHost("loki.source.api.t", _time);

    public async Task InitializeAsync()
    {
        _source = new ApiSource(_host, _positions);
        var options = new ApiSourceOptions { Http = new ApiHttpOptions { Address = "127.0.0.1", Port = 0 } };
        await _source.ApplyAsync((object)(options with { ForwardTo = [_receiver] }), default);
        _running = _source.RunAsync(_stop.Token);
        await _host.ReportedAsync(HealthState.Healthy, "listens");
        _receiver.Close();
    }

    public async Task DisposeAsync()
    {
        await _stop.CancelAsync();
        await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stop.Dispose();
        _client.Dispose();
    }

    [Fact]
    public async Task A_push_that_was_put_off_again_and_again_is_delivered_once()
    {
        for (var attempt = 1; attempt <= 3; attempt++)
            Assert.Equal(HttpStatusCode.ServiceUnavailable, await PutOffAsync(PostAsync("one")));
        var last = PostAsync("one");
        await _time.ArmedAsync(PutOffAfter);
        _receiver.Open();

        Assert.Equal(HttpStatusCode.NoContent, await ConfirmedAsync(last));
        Assert.Equal(["one"], _receiver.Lines);
        Assert.Equal(1, _host.Metrics.Sum("loki_source_api_entries_written"));
    }

    [Fact]
    public async Task A_push_that_still_queued_is_withdrawn_and_delivered_once_by_its_repetition()
    {
        var first = PostAsync("first");
        await _receiver.HeldAsync(); // the pipeline has it
        var queued = PostAsync("queued");
        Assert.Equal(HttpStatusCode.ServiceUnavailable, await PutOffAsync(first));
        Assert.Equal(HttpStatusCode.ServiceUnavailable, await PutOffAsync(queued));
        _receiver.Open();

        Assert.Equal(HttpStatusCode.NoContent, await ConfirmedAsync(PostAsync("queued")));
        Assert.Equal(HttpStatusCode.NoContent, await ConfirmedAsync(PostAsync("first")));
        Assert.Equal(["first", "queued"], _receiver.Lines);
    }

    [Fact]
    public async Task A_push_that_became_durable_after_its_sender_was_put_off_is_not_taken_again()
    {
        var first = PostAsync("one");
        await _receiver.HeldAsync(); // one that still queues is withdrawn
        Assert.Equal(HttpStatusCode.ServiceUnavailable, await PutOffAsync(first));
        _receiver.Open();
        await _receiver.LinesAsync(1);

        Assert.Equal(HttpStatusCode.NoContent, await ConfirmedAsync(PostAsync("one")));
        Assert.Equal(HttpStatusCode.NoContent, await ConfirmedAsync(PostAsync("one"))); // a push of its own
        Assert.Equal(["one", "one"], _receiver.Lines);
    }

    [Fact]
    public async Task Equal_pushes_of_two_senders_that_wait_are_two()
    {
        var one = PostAsync("one");
        var other = PostAsync("one");
        await _time.ArmedAsync(PutOffAfter);
        _receiver.Open();

        Assert.Equal(HttpStatusCode.NoContent, await ConfirmedAsync(one));
        Assert.Equal(HttpStatusCode.NoContent, await ConfirmedAsync(other));
        Assert.Equal(["one", "one"], _receiver.Lines);
    }

    [Fact]
    public async Task Another_tenants_push_of_the_same_bytes_is_no_repetition()
    {
        Assert.Equal(HttpStatusCode.ServiceUnavailable, await PutOffAsync(PostAsync("one", "a")));
        var other = PostAsync("one", "b");
        await _time.ArmedAsync(PutOffAfter);
        _receiver.Open();

        Assert.Equal(HttpStatusCode.NoContent, await ConfirmedAsync(other));
        Assert.Equal(HttpStatusCode.NoContent, await ConfirmedAsync(PostAsync("one", "a")));
        Assert.Equal(["one", "one"], _receiver.Lines);
    }

    private async Task<HttpStatusCode> PutOffAsync(Task<HttpStatusCode> push)
    {
        while (!push.IsCompleted)
        {
            if (await Task.WhenAny(push, _time.ArmedAsync(PutOffAfter)) == push) break;
            _time.Advance(PutOffAfter);
            await Task.WhenAny(push, _time.ArmedAsync(PutOffAfter));
        }

        return await push;
    }

    /// <summary>Lets the clock go on until the spool's answer has been looked at.</summary>
    private async Task<HttpStatusCode> ConfirmedAsync(Task<HttpStatusCode> push)
    {
        var look = TimeSpan.FromMilliseconds(20);
        while (await Task.WhenAny(push, _time.ArmedAsync(look)) != push) _time.Advance(look);
        return await push;
    }

    private async Task<HttpStatusCode> PostAsync(string line, string tenant = "")
    {
        var url = new Uri(((ApiStatus)_source.Status!).Address!, "/api/v1/raw");
        using var request = new HttpRequestMessage(HttpMethod.Post, url);
        request.Content = new ByteArrayContent(Encoding.UTF8.GetBytes(line));
        if (tenant.Length > 0) request.Headers.Add("X-Scope-OrgID", tenant);
        using var answer = await _client.SendAsync(request);
        return answer.StatusCode;
    }
}

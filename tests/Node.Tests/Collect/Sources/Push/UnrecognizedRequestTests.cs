using System.Net.Http.Headers;
using System.Text;
using Weir.Node.Collect.Sources.Firehose;
using Weir.Node.Collect.Sources.Push;
using Weir.Node.OperatingSystem.Http.Server;

namespace Weir.Node.Tests.Collect.Sources.Push;

/// <summary>Requests in the wrong format that the protocols let succeed, and empty ones that are fine.</summary>
public sealed class UnrecognizedRequestTests() : PushTrial("receiver.t")
{
    private const string Json = "application/json";
    private const string Protobuf = "application/x-protobuf";

    [Theory]
    [InlineData("""{"message":"hello"}""", Json, 1)]
    [InlineData("""{"streams":[{"labels":"{}","entries":[{"line":"hello"}]}]}""", Json, 1)]
    [InlineData("""{"streams":[]}""", Json, 0)]
    [InlineData("""{"x":1,"streams":[{"stream":{"a":"b"},"values":[["1","hello"]]}]}""", Json, 0)]
    [InlineData("\"\u0001x", Protobuf, 1)]
    public async Task A_loki_push_with_only_unknown_fields_is_counted(string body, string type, int expected)
    {
        await StartAsync(
            new ApiSource(Host, Positions), new ApiSourceOptions { Http = Loopback, ForwardTo = [Receiver] });

        Assert.Equal(expected, await CountAsync("/loki/api/v1/push", body, type));
    }

    [Theory]
    [InlineData("\"\u0001x", 1)] // the symbols of version 2
    [InlineData("\u001a\u0002\u0008\u0001", 0)] // metadata, which Prometheus sends without samples
    public async Task Remote_write_of_another_version_is_counted(string body, int expected)
    {
        await StartAsync(new ReceiveHttpSource(Host, Positions), new ReceiveHttpOptions { Http = Loopback });

        Assert.Equal(expected, await CountAsync("/api/v1/metrics/write", body, Protobuf));
    }

    [Theory]
    [InlineData("""{"records":[{"message":"hello"}]}""", 1)]
    [InlineData("""{"records":[{"data":"not base64!"}]}""", 1)]
    [InlineData("""{"records":[]}""", 0)]
    public async Task A_firehose_request_without_a_readable_record_is_counted(string body, int expected)
    {
        await StartAsync(
            new FirehoseSource(Host, Positions), new FirehoseSourceOptions { Http = Loopback, ForwardTo = [Receiver] });

        Assert.Equal(expected, await CountAsync("/awsfirehose/api/v1/push", body, Json));
    }

    private async Task<double> CountAsync(string path, string body, string type)
    {
        var bytes = Encoding.UTF8.GetBytes(body);
        using var content = new ReadOnlyMemoryContent(type == Json ? bytes : PushDecoder.Pack(bytes));
        content.Headers.ContentType = new MediaTypeHeaderValue(type);
        using var answer = await Client.PostAsync(new Uri(path, UriKind.Relative), content);
        answer.EnsureSuccessStatusCode();
        return Host.Metrics.Sum("weir_receiver_unrecognized_requests_total");
    }
}

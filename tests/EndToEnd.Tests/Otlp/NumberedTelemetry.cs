using System.Net.Http.Headers;
using Google.Protobuf;
using Weir.Protocol.Otlp;
using Weir.Support.Otlp;

namespace Weir.EndToEnd.Tests.Otlp;

/// <summary>Sends numbered log records, spans and data points, each request until it is accepted, as a collector
/// does.</summary>
/// <param name="isGrpc">Over gRPC; else over HTTP.</param>
public sealed class NumberedTelemetry(int port, bool isGrpc) : IDisposable
{
    private const int RecordsEach = 10;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    private readonly HttpClient _client = new() { Timeout = TimeSpan.FromSeconds(15) };
    private readonly List<string> _sent = [];

    /// <summary>What was accepted, under the names that <see cref="OtlpSink"/> gives it.</summary>
    public IReadOnlyCollection<string> Sent => _sent;

    /// <summary>Sent with each request.</summary>
    public HttpRequestHeaders Headers => _client.DefaultRequestHeaders;

    /// <param name="rounds">Of a request of each signal.</param>
    public async Task SendAsync(int rounds)
    {
        for (; rounds > 0; rounds--)
        {
            var numbers = Enumerable.Range(_sent.Count, RecordsEach).ToList();
            var time = (ulong)TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds() * 1_000_000;
            await SendAsync(OtlpSignal.Logs, Logs(numbers, time));
            await SendAsync(OtlpSignal.Traces, Spans(numbers, time));
            await SendAsync(OtlpSignal.Metrics, Points(numbers, time));
            _sent.AddRange(numbers.SelectMany(number => (string[])
                [$"line {number}", $"span {number}", $"test numbered {number + 1}"]));
        }
    }

    public void Dispose() => _client.Dispose();

    private static LogsRequest Logs(List<int> numbers, ulong time) => new()
    {
        ResourceLogs =
        {
            new ResourceLogs
            {
                Resource = Service(),
                ScopeLogs =
                {
                    new ScopeLogs
                    {
                        LogRecords =
                        {
                            numbers.Select(number => new LogRecord
                            {
                                TimeUnixNano = time, Body = new AnyValue { StringValue = $"line {number}" },
                            }),
                        },
                    },
                },
            },
        },
    };

    private static TracesRequest Spans(List<int> numbers, ulong time) => new()
    {
        ResourceSpans =
        {
            new ResourceSpans
            {
                Resource = Service(),
                ScopeSpans =
                {
                    new ScopeSpans
                    {
                        Spans =
                        {
                            numbers.Select(number => new Span
                            {
                                Name = $"span {number}",
                                TraceId = ByteString.CopyFrom(Guid.NewGuid().ToByteArray()),
                                SpanId = ByteString.CopyFrom(BitConverter.GetBytes(number + 1L)),
                                StartTimeUnixNano = time,
                                EndTimeUnixNano = time,
                            }),
                        },
                    },
                },
            },
        },
    };

    private static MetricsRequest Points(List<int> numbers, ulong time) => new()
    {
        ResourceMetrics =
        {
            new ResourceMetrics
            {
                Resource = Service(),
                ScopeMetrics =
                {
                    new ScopeMetrics
                    {
                        Metrics =
                        {
                            new Metric
                            {
                                Name = "numbered",
                                Sum = new Sum
                                {
                                    AggregationTemporality = 2,
                                    IsMonotonic = true,
                                    DataPoints =
                                    {
                                        numbers.Select((number, i) => new NumberPoint
                                        {
                                            TimeUnixNano = time + (ulong)i * 1_000_000, AsInt = number + 1,
                                        }),
                                    },
                                },
                            },
                        },
                    },
                },
            },
        },
    };

    private static Resource Service() => new()
    {
        Attributes = { new KeyValue { Key = "service.name", Value = new AnyValue { StringValue = "test" } } },
    };

    private async Task SendAsync(OtlpSignal signal, IMessage message)
    {
        var body = message.ToByteArray();
        using var late = new CancellationTokenSource(Patience);
        var last = "";
        while (!late.IsCancellationRequested)
        {
            try
            {
                using var request = isGrpc
                    ? OtlpRequests.Grpc(port, signal, OtlpRequests.Frame(body))
                    : OtlpRequests.Http(port, $"/v1/{signal.ToString().ToLowerInvariant()}", body);
                using var answer = await _client.SendAsync(request, late.Token);
                if (answer.IsSuccessStatusCode && (!isGrpc || OtlpRequests.StatusOf(answer) == "0")) return;
                last = $"{answer} {answer.TrailingHeaders}";
            }
            catch (Exception gone) when (gone is HttpRequestException or OperationCanceledException)
            {
                last = gone.Message; // the node was killed
            }

            await Task.Delay(50, CancellationToken.None);
        }

        Assert.Fail($"no node has taken a request; at last: {last}");
    }
}

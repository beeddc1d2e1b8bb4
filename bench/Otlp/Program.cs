using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Weir.Bench.Otlp;
using Weir.Bench.Throughput;
using Weir.Protocol.Otlp;

// otlp WEIR [--records N] [--beside WEIR] [--signal logs|traces] [--compression none|gzip]
// Sends requests of 1,000 records over HTTP to a Weir process, which passes them on to a sink that counts, and prints
// what that cost. A request is answered once the spool has it. Another build takes turns with the first.
const int RecordsEach = 1000;
const int BodyBytes = 200;
const int Senders = 4;
const int WarmUpRequests = 100;
if (args.FirstOrDefault() is not { } binary || !File.Exists(binary))
{
    Console.Error.WriteLine("otlp: the first argument is the weir binary; bench/otlp builds one");
    return 2;
}

var records = long.Parse(Option("--records") ?? "1000000", CultureInfo.InvariantCulture);
(string Name, string Path)[] builds = Option("--beside") is { } other
    ? [("new", Path.GetFullPath(binary)), ("old", Path.GetFullPath(other))] : [("new", Path.GetFullPath(binary))];
Console.WriteLine("| build | signal | compression | records/s | CPU s per million records | RSS at half | at the end "
    + "| private | wire |");
Console.WriteLine("|---|---|---|---:|---:|---:|---:|---:|---:|");
OtlpSignal[] signals = Option("--signal") is { } signalName
    ? [Enum.Parse<OtlpSignal>(signalName, ignoreCase: true)] : [OtlpSignal.Logs, OtlpSignal.Traces];
string[] compressions = Option("--compression") is { } name ? [name] : ["none", "gzip"];
foreach (var signal in signals)
    foreach (var compression in compressions)
        foreach (var (build, weir) in builds)
            await MeasureAsync(build, weir, signal, compression);
return 0;

string? Option(string name) => Array.IndexOf(args, name) is >= 0 and var at ? args[at + 1] : null;

async Task MeasureAsync(string build, string weir, OtlpSignal signal, string compression)
{
    var folder = Directory.CreateTempSubdirectory("weir-otlp-").FullName;
    await using var sink = new TelemetrySink(signal);
    var port = FreePort();
    using var run = new WeirRun(weir, folder, "weir", Configuration(port, await sink.StartAsync(), compression));
    try
    {
        var requests = new RequestTemplate(signal, RecordsEach, BodyBytes);
        using var client = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{port}") };
        await ListensAsync(port);
        await SendAsync(client, requests, 0, WarmUpRequests);
        await sink.CountedAsync(WarmUpRequests * (long)RecordsEach);
        var (before, started) = (run.Cost, Stopwatch.GetTimestamp());
        var half = (int)(records / RecordsEach / 2);
        await SendAsync(client, requests, WarmUpRequests, half);
        var atHalf = run.Cost;
        await SendAsync(client, requests, WarmUpRequests + half, half);
        await sink.CountedAsync((WarmUpRequests + 2L * half) * RecordsEach);
        var elapsed = Stopwatch.GetElapsedTime(started);
        var cost = run.Cost;
        var sent = 2.0 * half * RecordsEach;
        Console.WriteLine(string.Create(CultureInfo.InvariantCulture,
            $"| {build} | {signal.ToString().ToLowerInvariant()} | {compression} | {sent / elapsed.TotalSeconds:F0} "
            + $"| {(cost.CpuSeconds - before.CpuSeconds) * 1e6 / sent:F2} | {atHalf.Mebibytes} MB "
            + $"| {cost.Mebibytes} MB | {cost.PrivateMebibytes} MB | {sink.Bytes / 1e6:F0} MB |"));
    }
    finally
    {
        await run.StopAsync();
        Directory.Delete(folder, recursive: true);
    }
}

async Task SendAsync(HttpClient client, RequestTemplate requests, int first, int count)
{
    var next = first - 1;
    await Task.WhenAll(Enumerable.Range(0, Senders).Select(_ => Task.Run(async () =>
    {
        while (Interlocked.Increment(ref next) is var number && number < first + count)
        {
            using var content = new ByteArrayContent(requests.Make(number));
            content.Headers.ContentType = new("application/x-protobuf");
            using var answer = await client.PostAsync(requests.Path, content);
            answer.EnsureSuccessStatusCode();
        }
    })));
}

static async Task ListensAsync(int port)
{
    while (true)
    {
        using var client = new TcpClient();
        try
        {
            await client.ConnectAsync(IPAddress.Loopback, port);
            return;
        }
        catch (SocketException)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(50));
        }
    }
}

static int FreePort()
{
    using var listener = new TcpListener(IPAddress.Loopback, 0);
    listener.Start();
    return ((IPEndPoint)listener.LocalEndpoint).Port;
}

static string Configuration(int port, Uri sink, string compression) => $$"""
    otelcol.receiver.otlp "in" {
      http {
        endpoint = "127.0.0.1:{{port}}"
      }
      output {
        logs   = [otelcol.exporter.otlphttp.out.input]
        traces = [otelcol.exporter.otlphttp.out.input]
      }
    }
    otelcol.exporter.otlphttp "out" {
      client {
        endpoint    = "{{sink.GetLeftPart(UriPartial.Authority)}}"
        compression = "{{compression}}"
      }
    }
    """;

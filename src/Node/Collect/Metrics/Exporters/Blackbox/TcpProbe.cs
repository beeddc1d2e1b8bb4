using System.Net;
using System.Net.Sockets;
using System.Text;
using Weir.Node.OperatingSystem.Http.Clients;
using Weir.Routing.Expressions.Patterns;

namespace Weir.Node.Collect.Metrics.Exporters.Blackbox;

/// <summary>The <c>tcp</c> prober, which opens a connection, and runs the module's line-based dialogue, if
/// any.</summary>
internal sealed class TcpProbe(TcpProbeOptions options, Probe probe)
{
    private const int LineBytesMax = 64 * 1024;

    private static readonly Family ExpectInfo = Family.Gauge("probe_expect_info", "Parts of an expected line");

    private readonly TlsFacts _tls = new();

    /// <exception cref="IOException">The connection broke, or the TLS handshake failed.</exception>
    /// <exception cref="SocketException">The connection could not be opened.</exception>
    public async Task<bool> RunAsync(CancellationToken cancel)
    {
        var colon = probe.Target.LastIndexOf(':');
        if (colon < 1 || !ushort.TryParse(probe.Target.AsSpan(colon + 1), out var port))
            return probe.Fail("the target must be host:port");
        var host = probe.Target[..colon];
        var (address, _) = await probe.ResolveAsync(host, options.Route, cancel);
        if (address is null) return false;
        using var socket = await Probe.ConnectAsync(
            new IPEndPoint(address, port), options.Route, ProtocolType.Tcp, cancel);
        Stream stream = new NetworkStream(socket);
        try
        {
            if (options.HasTls) stream = await SecureAsync(stream, host, cancel);
            var problem = "";
            foreach (var step in options.Talk)
            {
                problem = await TakeAsync(stream, step, cancel);
                if (problem.Length > 0) break;
                if (step.StartsTls) stream = await SecureAsync(stream, host, cancel);
            }

            return probe.PassesPatterns(problem);
        }
        finally
        {
            _tls.AddTo(probe);
            await stream.DisposeAsync();
        }
    }

    /// <returns>Why the step failed, or "" if it succeeded.</returns>
    private async ValueTask<string> TakeAsync(Stream stream, TalkStep step, CancellationToken cancel)
    {
        var answer = step.Answer;
        if (step.Expected.Length > 0)
        {
            var expected = GoRegex.Compile(step.Expected);
            string? line;
            do line = await ReadLineAsync(stream, cancel);
            while (line is not null && !expected.TryExpand(line, new GoReplacement(step.Answer), out answer));
            if (line is null) return $"no line matches {step.Expected}";
            var labels = step.Labels.Select(label =>
                (label.Name, expected.TryExpand(line, new GoReplacement(label.Value), out var value) ? value : ""));
            if (step.Labels.Count > 0) probe.Page.Add(ExpectInfo, 1, [.. labels]);
        }

        if (answer.Length > 0) await stream.WriteAsync(Encoding.UTF8.GetBytes(answer + "\n"), cancel);
        return "";
    }

    /// <summary>Reads a line byte by byte, without buffering, because the bytes after the line may belong to a TLS
    /// handshake (<c>starttls</c>).</summary>
    /// <returns>Null at the end of the stream, or if the line is too long.</returns>
    private static async ValueTask<string?> ReadLineAsync(Stream stream, CancellationToken cancel)
    {
        var line = new byte[LineBytesMax];
        for (var length = 0; length < line.Length; length++)
        {
            if (await stream.ReadAsync(line.AsMemory(length, 1), cancel) == 0)
                return length == 0 ? null : Encoding.UTF8.GetString(line, 0, length);
            if (line[length] == (byte)'\n') return Encoding.UTF8.GetString(line, 0, length).TrimEnd('\r');
        }

        return null;
    }

    private async ValueTask<Stream> SecureAsync(Stream stream, string host, CancellationToken cancel)
    {
        var tls = new TlsMaterial(ModuleTls.Load(options.Tls), _tls).ToClientOptions();
        if (string.IsNullOrEmpty(tls.TargetHost)) tls.TargetHost = host;
        var secure = await Dialer.SecureAsync(stream, tls, cancel);
        _tls.Note(secure);
        return secure;
    }
}

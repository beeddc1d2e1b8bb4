using System.Net.Sockets;
using Weir.Bench.Throughput;

namespace Weir.Bench.Rate;

/// <summary>A private systemd-journald. Its <c>/run</c> is a folder of the benchmark, so the host's journal is not
/// affected.</summary>
internal sealed class JournalSources : ISources
{
    private const string Script = """mount -n --bind "$0" /run && exec /lib/systemd/systemd-journald bench""";

    private readonly Socket _socket = new(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
    private readonly MeasuredProcess _daemon;
    private readonly string _run;
    private readonly string _journal;

    private JournalSources(string folder)
    {
        _run = Path.Combine(folder, "run");
        _journal = $"{_run}/log/journal/{File.ReadAllText("/etc/machine-id").Trim()}.bench";
        var settings = Directory.CreateDirectory($"{_run}/systemd/journald@bench.conf.d").FullName;
        File.WriteAllText($"{settings}/bench.conf", "[Journal]\nStorage=volatile\nRateLimitIntervalSec=0\nAudit=\n");
        _daemon = new MeasuredProcess("unshare", ["--map-root-user", "--mount", "--net", "sh", "-c", Script, _run]);
    }

    public static async Task<JournalSources> StartAsync(string folder)
    {
        var sources = new JournalSources(folder);
        while (!File.Exists($"{sources._journal}/system.journal"))
        {
            if (sources._daemon.Exited.IsCompleted) throw new InvalidDataException("systemd-journald did not start");
            await Task.Delay(TimeSpan.FromMilliseconds(20));
        }

        return sources;
    }

    /// <summary>The match excludes journald's own messages.</summary>
    public string Configuration(string receiver) =>
        $$"""
        loki.source.journal "rate" {
        	path       = "{{_journal}}"
        	matches    = "SYSLOG_IDENTIFIER=bench"
        	labels     = { job = "bench" }
        	forward_to = [{{receiver}}]
        }

        """;

    public Task ReadByAsync(int processes) =>
        _socket.ConnectAsync(new UnixDomainSocketEndPoint($"{_run}/systemd/journal.bench/socket"));

    public void Write(int source, ReadOnlySpan<byte> lines) =>
        _socket.Send((byte[])[.. "SYSLOG_IDENTIFIER=bench\nPRIORITY=6\nMESSAGE="u8, .. lines]);

    public async ValueTask DisposeAsync()
    {
        _socket.Dispose();
        await _daemon.StopAsync();
        _daemon.Dispose();
    }
}

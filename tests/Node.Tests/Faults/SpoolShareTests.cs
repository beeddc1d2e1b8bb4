using System.Net;
using System.Net.Sockets;
using System.Text;
using Weir.Node.Application.Settings;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Ports;
using Weir.Support;

namespace Weir.Node.Tests.Faults;

/// <summary>Real sources compete for the end of a spool in an outage.</summary>
[Trait("Kind", "Slow")]
public sealed class SpoolShareTests : FaultTrial
{
    private const string Forward = "forward_to = [loki.write.out.receiver]";

    private readonly int _port = LoopbackPort.Pick();
    private volatile bool _isDown = true;

    public SpoolShareTests()
    {
        SpoolBytesMax = NodeSettings.SpoolBytesMin;
        Loki = new ScriptedPushClient((_, _) => new(
            _isDown ? new PushAnswer(PushOutcome.NotSent, 0, default, "refused") : ScriptedPushClient.Accepted));
    }

    private string LogPath => Path.Combine(Folder.FullName, "a.log");

    private string FileSource => $$"""
        loki.source.file "s" {
          targets = [{__path__ = "{{LogPath}}"}]
          {{Forward}}
        }

        """;

    private SpoolRoom Room => new(Running.Delivery.SpoolUsage, HasUnpausable: true);

    [Theory]
    [InlineData("udp", true)]
    [InlineData("gelf", true)]
    [InlineData("scrape", true)]
    [InlineData("tcp", false)]
    public async Task The_share_exists_while_a_source_runs_that_cannot_wait(string kind, bool hasShare)
    {
        await StartAsync(FileSource + Source(kind));
        await FillAsync(mebibytes: 26);

        Assert.Equal(hasShare, Events.HeldSources.HasUnpausable);
        await ReloadAsync(FileSource);
        await UntilAsync("the file to fill the share", () => Room.Free < Room.Margin);
    }

    [Fact]
    public async Task Datagrams_and_then_a_rotated_file_use_the_share()
    {
        await StartAsync(FileSource + Source("udp"));
        await FillAsync(mebibytes: 26);
        var free = Room.Free;
        Assert.True(free > Room.Share / 2);

        using var sender = new UdpClient();
        await UntilAsync("stored datagrams", async () =>
        {
            var datagram = Encoding.UTF8.GetBytes($"<14>1 - router link - - - {Noise(30_000)}");
            await sender.SendAsync(datagram, new IPEndPoint(IPAddress.Loopback, _port));
            return Room.Free < free - (1 << 20);
        });
        Assert.Equal(["loki.source.file.s"], Events.HeldSources.Backlogged.Keys);
        File.Move(LogPath, $"{LogPath}.1");

        await UntilAsync("the rotated file to fill the share", () => Room.Free < Room.Margin / 2);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_stop_stores_the_rest_of_a_file_in_the_reserve_only_if_it_is_deleted(bool isDeleted)
    {
        await StartAsync(FileSource);
        await FillAsync(mebibytes: 26);

        if (isDeleted) File.Delete(LogPath);
        await StopAsync();
        await StartAsync(FileSource);

        Assert.Equal(isDeleted, Room.Used > 26 << 20);
        _isDown = false;
        await UntilAsync("the last line", () => Loki.Pushes is [.., { Entries: [.., { Line: "last" }] }]);
        Assert.DoesNotContain(Faults, fault => fault.Code == "source.gap");
        await CheckAsync();
        Assert.DoesNotContain("[loss.", Output.ToString());
    }

    private static string Noise(int length)
    {
        var bytes = new byte[length * 3 / 4];
        Random.Shared.NextBytes(bytes);
        return Convert.ToBase64String(bytes);
    }

    private async Task FillAsync(int mebibytes)
    {
        var lines = Enumerable.Range(0, mebibytes * 16).Select(_ => Noise(64 << 10)).Append("last");
        await File.WriteAllLinesAsync($"{LogPath}.new", lines);
        File.Move($"{LogPath}.new", LogPath);
        await UntilAsync("a full spool", () => Events.HeldSources.ReserveFault is not null);
    }

    private string Source(string kind) => kind switch
    {
        "gelf" => $"loki.source.gelf \"u\" {{\n listen_address = \"127.0.0.1:{_port}\"\n {Forward}\n}}\n",
        "scrape" => "prometheus.scrape \"u\" {\n targets = []\n forward_to = []\n}\n",
        _ => $$"""
            loki.source.syslog "u" {
              listener {
                address  = "127.0.0.1:{{_port}}"
                protocol = "{{kind}}"
                labels   = {job = "syslog"}
              }
              {{Forward}}
            }

            """,
    };
}

using System.Net.Sockets;
using System.Text;
using Weir.Node.OperatingSystem.Linux;
using Weir.Node.Watch.HostChecks.Model;
using Weir.Node.Watch.HostChecks.Units;
using Weir.Protocol.Cluster;
using Weir.Routing.Foundation.Loops;
using Weir.Support;

namespace Weir.Node.Tests.Watch.HostChecks.Units;

/// <summary>A real systemd is in deploy/package/tests/units.py.</summary>
public sealed class UnitWatchTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory().FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Without_a_bus_units_are_not_checked_and_no_finding_resolves(bool exists)
    {
        var socket = Path.Combine(_folder, "bus");
        if (exists) await File.WriteAllTextAsync(socket, "no socket");
        var watch = new UnitWatch(socket, new PlatformContext(new Signal(), new ManualTime(), _folder, () => { }));
        using var stop = new CancellationTokenSource();
        var running = watch.RunAsync(stop.Token);

        Assert.Null(await watch.ListAsync(_ => false));

        var report = watch.Read();
        Assert.Single(report.Gaps);
        Assert.Empty(report.CheckedPlatforms);
        Assert.Equal([HostCheck.UnitFailed, HostCheck.UnitCrashes], report.Unsettled);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
        Assert.False(File.Exists(Path.Combine(_folder, "units")));
    }

    [Theory]
    [InlineData("An AppArmor policy prevents this sender from sending this message to this recipient", true)]
    [InlineData("Rejected send message, 1 matched rules", false)]
    public async Task Only_a_denial_by_AppArmor_gets_its_remedy(string error, bool isAppArmor)
    {
        var socket = Path.Combine(_folder, "bus");
        using var listener = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        listener.Bind(new UnixDomainSocketEndPoint(socket));
        listener.Listen();
        var watch = new UnitWatch(socket, new PlatformContext(new Signal(), new ManualTime(), _folder, () => { }));
        using var stop = new CancellationTokenSource();
        var running = watch.RunAsync(stop.Token);

        await using var bus = new NetworkStream(await listener.AcceptAsync(), ownsSocket: true);
        await RejectHelloAsync(bus, error).WaitAsync(Signals.Patience);

        Assert.Null(await watch.ListAsync(_ => false).WaitAsync(Signals.Patience));
        Assert.Equal(isAppArmor, Assert.Single(watch.Read().Gaps).Reason == SystemBus.AppArmorDenial);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
    }

    [Fact]
    public void A_name_is_read_from_its_path_and_a_cut_path_gives_at_most_its_start() => Fuzz.Run(200, random =>
    {
        var name = new string(random.GetItems<char>(@"aZ2e_-.@:\", random.Next(1, 20)));
        var path = UnitPaths.Format(name);

        Assert.Equal(name, UnitPaths.Parse(path));
        Assert.StartsWith(UnitPaths.Parse(path[..random.Next(path.Length)]), name, StringComparison.Ordinal);
    });

    private static async Task RejectHelloAsync(Stream bus, string error)
    {
        using var reader = new StreamReader(bus, Encoding.Latin1, leaveOpen: true);
        await reader.ReadLineAsync(); // AUTH
        await bus.WriteAsync(Encoding.ASCII.GetBytes($"OK {Guid.Empty:N}\r\n"));
        await reader.ReadLineAsync(); // BEGIN
        for (var calls = 0; calls < 2; calls++)
        {
            var header = new char[16];
            await reader.ReadBlockAsync(header);
            var paddedFieldsLength = (header[12] + 7) / 8 * 8;
            await reader.ReadBlockAsync(new char[paddedFieldsLength]);
            await bus.WriteAsync(CreateErrorReply(serial: header[8], error));
        }
    }

    private static byte[] CreateErrorReply(int serial, string error)
    {
        // The error's name, the serial number of the call, and the body's signature. Each starts at a multiple of 8.
        byte[] fields =
        [
            4, 1, (byte)'s', 0, .. Encode("org.freedesktop.DBus.Error.AccessDenied"),
            5, 1, (byte)'u', 0, .. BitConverter.GetBytes(serial),
            8, 1, (byte)'g', 0, 1, (byte)'s', 0,
        ];
        var body = Encode(error);
        return
        [
            (byte)'l', 3, 0, 1, .. BitConverter.GetBytes(body.Length), 1, 0, 0, 0,
            .. BitConverter.GetBytes(fields.Length), .. fields, 0, .. body,
        ];

        static byte[] Encode(string text) =>
            [.. BitConverter.GetBytes(text.Length), .. Encoding.ASCII.GetBytes(text), 0];
    }
}

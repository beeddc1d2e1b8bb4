namespace Weir.Node.Tests.Collect.Metrics.Exporters.Unix;

public sealed class FilesystemTests : IDisposable
{
    private readonly HostTree _host = new();

    public void Dispose() => _host.Dispose();

    [Fact]
    public async Task Mounts_below_the_root_of_the_host_are_named_as_the_host_names_them()
    {
        Directory.CreateDirectory($"{_host.Root}/my data");
        _host.With("proc/1/mountinfo",
            $"""
            20 1 8:1 / {_host.Root} ro,relatime - ext4 /dev/sda1 rw
            21 20 8:2 / {_host.Root}/my\040data rw,relatime shared:1 - xfs /dev/sdb1 rw
            21 20 8:2 / {_host.Root}/my\040data rw,relatime shared:1 - xfs /dev/sdb1 rw
            22 20 0:5 / {_host.Root}/proc rw - proc proc rw
            23 20 0:6 / {_host.Root}/var/lib/docker/x rw - ext4 /dev/sda1 rw
            24 20 0:7 / {_host.Root}/gone rw - nfs server:/x rw

            """);

        var page = await _host.ReadAsync("filesystem");

        Assert.Equal(
            [
                "device=\"/dev/sda1\",mountpoint=\"/\",fstype=\"ext4\",device_error=\"\"} 0",
                "device=\"/dev/sdb1\",mountpoint=\"/my data\",fstype=\"xfs\",device_error=\"\"} 0",
                "device=\"server:/x\",mountpoint=\"/gone\",fstype=\"nfs\","
                + "device_error=\"No such file or directory\"} 1",
            ], SamplesOf("device_error", page));
        Assert.Equal("device=\"/dev/sda1\",mountpoint=\"/\",fstype=\"ext4\",device_error=\"\"} 1",
            SamplesOf("readonly", page).First());
        Assert.Equal("device=\"/dev/sdb1\",major=\"8\",minor=\"2\",mountpoint=\"/my data\"} 1",
            SamplesOf("mount_info", page).Last());
        Assert.Equal(2, SamplesOf("size_bytes", page).Count());
    }

    private static IEnumerable<string> SamplesOf(string name, string page) => page.Split('\n')
        .Where(line => line.StartsWith($"node_filesystem_{name}{{", StringComparison.Ordinal))
        .Select(line => line[(line.IndexOf('{', StringComparison.Ordinal) + 1)..]);
}

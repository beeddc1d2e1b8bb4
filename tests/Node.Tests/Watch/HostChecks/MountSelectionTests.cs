using System.Text;
using Weir.Node.Collect.Metrics.Exporters.Unix;
using Weir.Node.OperatingSystem.Linux;
using Weir.Node.Watch.HostChecks;

namespace Weir.Node.Tests.Watch.HostChecks;

public sealed class MountSelectionTests
{
    private const string Host = """
        1 0 8:1 /@ / rw - btrfs /dev/sda1 rw
        2 1 8:1 /@home /home rw - btrfs /dev/sda1 rw
        3 1 8:1 / /mnt/pool rw - btrfs /dev/sda1 rw
        4 1 8:17 /www /w rw - ext4 /dev/sdb1 rw
        5 1 8:17 / /srv/my\040data rw - ext4 /dev/sdb1 rw
        6 1 7:0 / /snap/core/1 ro - squashfs /dev/loop0 ro
        7 1 0:40 / /var/lib/docker/overlay2/a/merged rw - overlay overlay rw
        8 1 0:41 / /var/lib/docker/containers/a/mounts/shm rw - tmpfs shm rw
        9 1 0:5 / /dev rw - devtmpfs udev rw
        10 9 0:20 / /dev/shm rw - tmpfs tmpfs rw
        11 1 0:30 / /sys/firmware/efi/efivars rw - efivarfs efivarfs rw
        12 1 8:33 / /mnt/archive ro - ext4 /dev/sdc1 ro
        13 1 0:50 / /mnt/share rw - nfs4 nas:/share rw
        14 1 0:51 / /tmp/small rw - tmpfs small rw
        16 1 0:52 / /var/lib/docker/rootfs/zfs/a rw - zfs tank/containerd/1 rw
        """;

    [Fact]
    public void Each_local_writable_file_system_is_checked_once_under_its_main_mount_point()
    {
        var selection = Select(Host, Host);

        Assert.Equal("/ at /, /dev/shm at /dev/shm, /srv/my data at /srv/my data, /tmp/small at /tmp/small",
            Describe(selection));
        Assert.Equal("/mnt/share", Assert.Single(selection.Gaps).Subject);
    }

    [Fact]
    public void Under_the_unit_read_only_mounts_are_checked_and_those_behind_the_private_tmp_are_named()
    {
        var own = Host.Replace(" rw - ", " ro - ", StringComparison.Ordinal)
            + "\n15 1 8:1 /@/tmp/systemd-private-a/tmp /tmp rw - btrfs /dev/sda1 rw";

        var selection = Select(own, Host);

        Assert.Equal("/ at /, /dev/shm at /dev/shm, /srv/my data at /srv/my data", Describe(selection));
        Assert.Equal(["/mnt/share", "/tmp/small"], selection.Gaps.Select(gap => gap.Subject));
    }

    [Fact]
    public void With_the_hosts_root_mounted_a_file_system_has_its_name_on_the_host()
    {
        var selection = Select("""
            20 0 0:60 / / rw - overlay overlay rw
            21 20 0:61 / /dev/shm rw - tmpfs shm rw
            22 20 8:1 /@/var/lib/docker/volumes/weir/_data /var/lib/weir rw - btrfs /dev/sda1 rw
            23 20 8:1 /@ /rootfs ro - btrfs /dev/sda1 rw
            24 23 8:17 / /rootfs/srv/my\040data ro - ext4 /dev/sdb1 rw
            25 23 0:20 / /rootfs/dev/shm ro - tmpfs tmpfs rw
            26 23 0:41 / /rootfs/var/lib/docker/containers/a/mounts/shm ro - tmpfs shm rw
            """, Host, "/rootfs");

        Assert.Equal("/ at /rootfs, /dev/shm at /rootfs/dev/shm, /srv/my data at /rootfs/srv/my data",
            Describe(selection));
        Assert.Equal(["/mnt/share", "/tmp/small"], selection.Gaps.Select(gap => gap.Subject));
    }

    [Fact]
    public void A_pod_checks_the_disk_of_its_volumes_and_says_that_it_sees_no_more()
    {
        const string Pod = """
            20 0 0:60 / / ro - overlay overlay rw
            21 20 8:1 /var/lib/kubelet/pods/a/volumes/tmp /tmp rw - ext4 /dev/sda1 rw
            22 20 8:1 /var/lib/kubelet/pods/a/etc-hosts /etc/hosts rw - ext4 /dev/sda1 rw
            23 20 8:1 /var/log /var/log ro - ext4 /dev/sda1 rw
            """;

        var selection = Select(Pod, Pod);

        Assert.Equal("/var/log at /var/log", Describe(selection));
        Assert.Equal("/", Assert.Single(selection.Gaps).Subject);
    }

    [Fact]
    public void A_mount_under_another_one_is_not_measured_through_it()
    {
        var selection = Select("""
            1 1 8:1 / / rw - ext4 /dev/sda1 rw
            2 1 8:2 / /data/old rw - ext4 /dev/sda2 rw
            3 2 8:3 / /data/old/inner rw - ext4 /dev/sda3 rw
            4 1 8:4 / /data rw - ext4 /dev/sda4 rw
            5 4 8:5 / /data rw - ext4 /dev/sda5 rw
            """, "");

        Assert.Equal(["8:1", "8:5"], selection.Mounts.Select(mount => mount.Device));
    }

    private static string Describe(MountSelection selection) => string.Join(
        ", ", selection.Mounts.Select(mount => $"{mount.Name} at {mount.Path}").Order(StringComparer.Ordinal));

    private static MountSelection Select(string own, string host, string root = "") =>
        new(Parse(own), Parse(host), root);

    private static List<Mount> Parse(string table) =>
    [
        .. table.Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Select(line => Mount.Parse(new TextFields(Encoding.UTF8.GetBytes(line)), new HostFiles())),
    ];
}

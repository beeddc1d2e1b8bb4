using System.Text;
using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Tests.OperatingSystem.Linux;

public sealed class OwnContainerIdTests
{
    private const string Id = "9be4b1d3a0f24f3a8b0c6f7be21d5a3c9be4b1d3a0f24f3a8b0c6f7be21d5a3c";

    [Fact]
    public void The_folder_behind_the_host_name_tells_the_container()
    {
        var mountInfo =
            "612 599 0:55 / /proc rw,nosuid - proc proc rw\n"
            + $"640 599 254:1 /var/lib/docker/containers/{Id}/hostname /etc/hostname rw - ext4 /dev/vda1 rw\n";

        Assert.Equal(Id, OwnContainerId.Find(mountInfo, "0::/\n"u8));
    }

    [Theory]
    [InlineData($"0::/system.slice/docker-{Id}.scope\n")]
    [InlineData($"4:memory:/docker/{Id}\n0::/\n")]
    public void A_container_that_shares_a_network_is_told_by_its_cgroup(string cgroups)
    {
        var other = new string('a', Id.Length);
        var mountInfo = $"640 599 254:1 /var/lib/docker/containers/{other}/hosts /etc/hosts rw - ext4 /dev/vda1 rw\n";

        Assert.Equal(Id, OwnContainerId.Find(mountInfo, Encoding.ASCII.GetBytes(cgroups)));
    }

    [Theory]
    [InlineData("")]
    [InlineData($"90 25 0:45 / /var/lib/docker/containers/{Id}/mounts/shm rw - tmpfs shm rw\n")]
    [InlineData("640 599 254:1 /var/lib/docker/containers/short/hostname /etc/hostname rw - ext4 /dev/vda1 rw\n")]
    [InlineData("640 599 254:1 /etc/hostname /etc/hostname rw - ext4 /dev/vda1 rw\n")]
    public void Outside_of_a_container_there_is_none(string mountInfo)
    {
        Assert.Equal("", OwnContainerId.Find(mountInfo, Encoding.ASCII.GetBytes($"0::/pods/{Id}\n")));
    }
}

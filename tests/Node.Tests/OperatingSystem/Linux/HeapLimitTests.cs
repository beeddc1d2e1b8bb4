using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Tests.OperatingSystem.Linux;

public sealed class HeapLimitTests : IDisposable
{
    private readonly DirectoryInfo _mount = Directory.CreateTempSubdirectory("weir-cgroup-");

    public void Dispose() => _mount.Delete(recursive: true);

    [Theory]
    [InlineData("0::/system.slice/weir.service", "max", "400000000", 300_000_000L)]
    [InlineData("0::/system.slice/weir.service", "200000000", "400000000", 150_000_000L)]
    [InlineData("0::/system.slice/weir.service", "max", "4096", 48L * 1024 * 1024)]
    [InlineData("0::/system.slice/weir.service", "max", "max", null)]
    [InlineData("0::/", "200000000", "400000000", null)]
    [InlineData("4:memory:/system.slice/weir.service", "200000000", "400000000", null)]
    public void The_lowest_memory_high_of_the_cgroup_and_its_parents_limits_the_heap(
        string membership, string slice, string service, long? expected)
    {
        _mount.CreateSubdirectory("system.slice/weir.service");
        Write("system.slice/memory.high", slice);
        Write("system.slice/weir.service/memory.high", service);

        Assert.Equal(expected, HeapLimit.Find(Write("cgroup", membership), _mount.FullName));
    }

    [Theory]
    [InlineData(32, 24)]
    [InlineData(64, 48)]
    [InlineData(128, 84)]
    [InlineData(256, 192)]
    public void A_small_container_keeps_memory_for_the_rest_of_the_process(long memoryMiB, long heapMiB) =>
        Assert.Equal(heapMiB << 20, HeapLimit.LeaveRoomOutside((memoryMiB << 20) * 3 / 4));

    private string Write(string name, string line)
    {
        var path = Path.Combine(_mount.FullName, name);
        File.WriteAllText(path, line + "\n");
        return path;
    }
}

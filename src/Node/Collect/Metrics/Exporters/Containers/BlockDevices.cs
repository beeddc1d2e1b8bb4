using System.Text;
using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Collect.Metrics.Exporters.Containers;

/// <summary>The host's block devices, from <c>/proc/diskstats</c>.</summary>
internal sealed class BlockDevices
{
    private readonly Dictionary<string, BlockDevice> _devices = new(StringComparer.Ordinal);

    /// <param name="text">The content of <c>/proc/diskstats</c>. Each line has a device's major, minor, name and
    /// counters.</param>
    public BlockDevices(ReadOnlySpan<byte> text)
    {
        foreach (var range in text.Split((byte)'\n'))
        {
            var fields = new KernelFields(text[range]);
            var major = fields.Next();
            var minor = fields.Next();
            if (minor.IsEmpty) continue;
            var numbers = $"{Encoding.ASCII.GetString(major)}:{Encoding.ASCII.GetString(minor)}";
            _devices[numbers] = new BlockDevice("/dev/" + Encoding.UTF8.GetString(fields.Next()))
            {
                Reads = fields.NextNumber(),
                MergedReads = fields.NextNumber(),
                ReadSectors = fields.NextNumber(),
                ReadMilliseconds = fields.NextNumber(),
                Writes = fields.NextNumber(),
                MergedWrites = fields.NextNumber(),
                WrittenSectors = fields.NextNumber(),
                WriteMilliseconds = fields.NextNumber(),
                Running = fields.NextNumber(),
                BusyMilliseconds = fields.NextNumber(),
                WeightedMilliseconds = fields.NextNumber(),
            };
        }
    }

    /// <param name="numbers">The major and minor numbers, such as <c>8:0</c>.</param>
    public BlockDevice? Find(string numbers) => _devices.GetValueOrDefault(numbers);

    /// <param name="name">The device's path, such as <c>/dev/sda1</c>.</param>
    public BlockDevice? FindByName(string name) => _devices.Values.FirstOrDefault(device => device.Name == name);

    /// <returns>The device's name, or the numbers themselves if the device is not listed.</returns>
    public string NameOf(string numbers) => Find(numbers)?.Name ?? numbers;
}

/// <summary>A block device with its I/O counters since boot.</summary>
internal sealed record BlockDevice(string Name)
{
    public long Reads { get; init; }

    public long MergedReads { get; init; }

    /// <summary>Sectors read, in units of 512 bytes regardless of the device's sector size.</summary>
    public long ReadSectors { get; init; }

    public long ReadMilliseconds { get; init; }

    public long Writes { get; init; }

    public long MergedWrites { get; init; }

    public long WrittenSectors { get; init; }

    public long WriteMilliseconds { get; init; }

    /// <summary>The number of I/O requests in progress.</summary>
    public long Running { get; init; }

    public long BusyMilliseconds { get; init; }

    /// <summary>The sum of the durations of all requests.</summary>
    public long WeightedMilliseconds { get; init; }
}

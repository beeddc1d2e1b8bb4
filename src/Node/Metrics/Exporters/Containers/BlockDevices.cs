using System.Text;
using Weir.Node.Platform.Linux;

namespace Weir.Node.Metrics.Exporters.Containers;

/// <summary>The host's block devices, from <c>/proc/diskstats</c>.</summary>
internal sealed class BlockDevices
{
    private readonly Dictionary<string, BlockDevice> _devices = new(StringComparer.Ordinal);

    /// <param name="text">A line a device: major, minor, name, then numbers.</param>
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

    /// <param name="numbers">Major and minor, <c>8:0</c>.</param>
    public BlockDevice? Find(string numbers) => _devices.GetValueOrDefault(numbers);

    /// <param name="name">Such as <c>/dev/sda1</c>.</param>
    public BlockDevice? FindByName(string name) => _devices.Values.FirstOrDefault(device => device.Name == name);

    /// <returns>The numbers themselves for a device that is not listed.</returns>
    public string NameOf(string numbers) => Find(numbers)?.Name ?? numbers;
}

/// <summary>A block device and what was done with it since boot.</summary>
internal sealed record BlockDevice(string Name)
{
    public long Reads { get; init; }

    public long MergedReads { get; init; }

    /// <summary>Of 512 bytes, whatever the device's are.</summary>
    public long ReadSectors { get; init; }

    public long ReadMilliseconds { get; init; }

    public long Writes { get; init; }

    public long MergedWrites { get; init; }

    public long WrittenSectors { get; init; }

    public long WriteMilliseconds { get; init; }

    /// <summary>Requests that are not done yet.</summary>
    public long Running { get; init; }

    public long BusyMilliseconds { get; init; }

    /// <summary>The time of each request added up.</summary>
    public long WeightedMilliseconds { get; init; }
}

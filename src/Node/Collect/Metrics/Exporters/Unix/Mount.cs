using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Collect.Metrics.Exporters.Unix;

/// <summary>A mounted file system, from <c>mountinfo</c>.</summary>
internal sealed record Mount(
    string Device, string MountPoint, string Type, string Major, string Minor, bool IsReadOnly)
{
    public long Id { get; init; }

    public long ParentId { get; init; }

    /// <summary>The part of the file system that is mounted.</summary>
    public string Root { get; init; } = "/";

    /// <summary>Nobody can write to the file system, through any of its mounts.</summary>
    public bool IsSuperblockReadOnly { get; init; }

    /// <summary>Reads a line such as <c>36 35 98:0 /mnt1 /mnt2 rw,noatime master:1 - ext3 /dev/root rw</c>.</summary>
    /// <exception cref="InvalidDataException">The line is malformed.</exception>
    public static Mount Parse(TextFields line, HostFiles files)
    {
        var id = TextFields.TryParse(line.Take(), out var own) ? (long)own : 0;
        var parentId = TextFields.TryParse(line.Take(), out var parent) ? (long)parent : 0;
        var number = new TextFields(line.Take());
        var (major, minor) = (files.ToText(number.TakeUntil((byte)':')), files.ToText(number.Rest));
        var root = MountTable.Unescape(files.ToText(line.Take()));
        var point = MountTable.Unescape(files.ToText(line.Take()));
        var isReadOnly = IsReadOnlyIn(line.Take());
        for (var field = line.Take(); !field.SequenceEqual("-"u8); field = line.Take())
            if (field.IsEmpty) throw new InvalidDataException($"mountinfo has an incomplete entry for {point}");
        var (type, device) = (files.ToText(line.Take()), MountTable.Unescape(files.ToText(line.Take())));
        var isSuperblockReadOnly = IsReadOnlyIn(line.Take());
        return new Mount(device, point, type, major, minor, isReadOnly || isSuperblockReadOnly)
        {
            Id = id, ParentId = parentId, Root = root, IsSuperblockReadOnly = isSuperblockReadOnly,
        };
    }

    private static bool IsReadOnlyIn(ReadOnlySpan<byte> options)
    {
        var rest = new TextFields(options);
        while (!rest.Rest.IsEmpty)
            if (rest.TakeUntil((byte)',').SequenceEqual("ro"u8)) return true;
        return false;
    }
}

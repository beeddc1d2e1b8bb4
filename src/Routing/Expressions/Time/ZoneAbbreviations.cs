using System.Buffers.Binary;
using System.Collections.Concurrent;

namespace Weir.Routing.Expressions.Time;

/// <summary>Maps the time zone abbreviations of one location, such as CET, to their UTC offsets, using the time zone
/// database.</summary>
/// <remarks>Immutable and thread-safe. The .NET runtime knows a location's offsets but not its abbreviations, so they
/// are read from the location's file (TZif, RFC 9636).</remarks>
internal sealed class ZoneAbbreviations
{
    /// <summary>An instance that knows no abbreviation.</summary>
    public static readonly ZoneAbbreviations None = new(TimeZoneInfo.Utc, []);

    // The largest time zone file that is read. A normal one has a few kilobytes.
    private const int FileBytesMax = 1 << 20;
    private const int HeaderBytes = 44;
    private const int ZoneBytes = 6;
    private const int KeyBytes = sizeof(ulong);

    private static readonly ConcurrentDictionary<string, ZoneAbbreviations> Known = new();

    private readonly TimeZoneInfo _location;
    private readonly (ulong Name, int Offset)[] _zones;

    private ZoneAbbreviations(TimeZoneInfo location, (ulong Name, int Offset)[] zones)
    {
        _location = location;
        _zones = zones;
    }

    /// <summary>Returns the abbreviations of a location. There are none if the database has no file for it.</summary>
    public static ZoneAbbreviations Of(TimeZoneInfo location) => Known.GetOrAdd(
        location.Id, static (id, location) => new ZoneAbbreviations(location, ReadFile(id)), location);

    /// <summary>Packs an abbreviation into a number. One that is too long to be valid gives
    /// <see cref="ulong.MaxValue"/>.</summary>
    public static ulong Key(ReadOnlySpan<byte> name)
    {
        if (name.Length > KeyBytes) return ulong.MaxValue;
        var key = 0UL;
        foreach (var unit in name) key = key << 8 | unit;
        return key;
    }

    /// <summary>Finds the offset of an abbreviation. Prefers the zone of that name that is in effect at the given time,
    /// and otherwise uses the first zone of that name.</summary>
    /// <param name="name">The abbreviation, packed by <see cref="Key"/>.</param>
    /// <param name="wallSeconds">The time on the clock, in seconds since the epoch.</param>
    /// <param name="offset">Seconds east of UTC.</param>
    public bool TryGetOffset(ulong name, long wallSeconds, out int offset)
    {
        offset = 0;
        var isFound = false;
        foreach (var zone in _zones)
        {
            if (zone.Name != name) continue;
            var isInEffect = GoTimeFields.OffsetOf(_location, wallSeconds - zone.Offset) == zone.Offset;
            if (!isFound || isInEffect) offset = zone.Offset;
            if (isInEffect) return true;
            isFound = true;
        }

        return isFound;
    }

    private static (ulong Name, int Offset)[] ReadFile(string id)
    {
        var folder = Environment.GetEnvironmentVariable("TZDIR") ?? "/usr/share/zoneinfo";
        try
        {
            // Read /etc/localtime if .NET calls the zone just "Local", as it does when that file is a copy, for example
            // in a container.
            var file = new FileInfo(id == GoTimeLayout.Local ? "/etc/localtime" : Path.Combine(folder, id));
            return file.Exists && file.Length <= FileBytesMax ? Parse(File.ReadAllBytes(file.FullName)) : [];
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }

    /// <summary>Parses the zones of a TZif file. Uses its second block, which has 64-bit times, if the file has
    /// one.</summary>
    private static (ulong Name, int Offset)[] Parse(ReadOnlySpan<byte> file)
    {
        if (!TryReadHeader(file, out var header)) return [];
        if (file[4] >= '2')
        {
            file = file[Math.Min(file.Length, HeaderBytes + header.BytesBefore(timeBytes: 4)
                + header.Zones * ZoneBytes + header.Names + header.BytesBehind(timeBytes: 4))..];
            if (!TryReadHeader(file, out header)) return [];
        }

        var start = HeaderBytes + header.BytesBefore(file[4] >= '2' ? 8 : 4);
        if (file.Length < start + header.Zones * ZoneBytes + header.Names) return [];
        var names = file.Slice(start + header.Zones * ZoneBytes, header.Names);
        var zones = new (ulong Name, int Offset)[header.Zones];
        for (var i = 0; i < zones.Length; i++)
        {
            var zone = file.Slice(start + i * ZoneBytes, ZoneBytes);
            var name = names[Math.Min((int)zone[5], names.Length)..];
            var end = name.IndexOf((byte)0);
            zones[i] = (Key(end < 0 ? name : name[..end]), BinaryPrimitives.ReadInt32BigEndian(zone));
        }

        return zones;
    }

    private static bool TryReadHeader(ReadOnlySpan<byte> file, out FileHeader header)
    {
        header = default;
        if (file.Length < HeaderBytes || !file.StartsWith("TZif"u8)) return false;
        Span<int> counts = stackalloc int[6];
        for (var i = 0; i < counts.Length; i++)
        {
            counts[i] = BinaryPrimitives.ReadInt32BigEndian(file[(20 + i * 4)..]);
            if (counts[i] < 0 || counts[i] > FileBytesMax) return false;
        }

        header = new FileHeader(counts[0], counts[1], counts[2], counts[3], counts[4], counts[5]);
        return true;
    }

    /// <summary>The counts in a TZif header, in the order of the file.</summary>
    private readonly record struct FileHeader(int Utc, int Standard, int Leaps, int Times, int Zones, int Names)
    {
        public int BytesBefore(int timeBytes) => Times * (timeBytes + 1);

        public int BytesBehind(int timeBytes) => Leaps * (timeBytes + 4) + Standard + Utc;
    }
}

using Weir.Routing.Expressions.Entries;

namespace Weir.Routing.Expressions.Fingerprints;

/// <summary>Hashes the parts of a frame that stay the same from one build of a program to the next.</summary>
internal static class FrameHash
{
    /// <summary>In a function's name, a run of at least this many digits after an underscore counts as
    /// generated.</summary>
    private const int GeneratedDigitsMin = 4;

    /// <summary>Adds the name of a function or type to the hash, without the numbers that compilers give to lambdas and
    /// nested types: <c>lambda$save$0</c>, <c>&lt;Main&gt;b__0_1</c>, <c>serve.func2</c>.</summary>
    public static ulong AddName(ulong hash, ReadOnlySpan<byte> name)
    {
        var isCompilerName = name.Contains((byte)'<');
        while (name.IndexOfAnyInRange((byte)'0', (byte)'9') is >= 0 and var start)
        {
            var before = name[..start];
            var digits = name[start..].IndexOfAnyExceptInRange((byte)'0', (byte)'9');
            var end = digits < 0 ? name.Length : start + digits;
            var isGenerated = isCompilerName || before is [.., (byte)'$' or (byte)'.']
                || before.EndsWith(".func"u8) || before.EndsWith(".gowrap"u8)
                || (end - start >= GeneratedDigitsMin && before is [.., (byte)'_']);
            hash = StableHash.Add(hash, isGenerated ? before : name[..end]);
            name = name[end..];
        }

        return StableHash.Add(hash, name);
    }

    /// <summary>Hashes a frame's function, file and folder; the rest of the path is ignored. Also ignores the hash that
    /// bundlers add to a file name, and a folder with a digit, which usually names a release.</summary>
    public static ulong Of(TraceFrame frame)
    {
        var hash = AddName(0, frame.Function);
        if (frame.Path.IsEmpty) return hash;
        var file = frame.FileName;
        var length = file.IndexOfAny((byte)'.', (byte)'-');
        var stem = length < 0 ? file : file[..length];
        if (stem is not [>= (byte)'0' and <= (byte)'9', ..]) hash = StableHash.Add(hash, stem);
        var folders = frame.Path[..^file.Length].TrimEnd("/\\"u8);
        var folder = folders[(folders.LastIndexOfAny((byte)'/', (byte)'\\') + 1)..];
        return folder.ContainsAnyInRange((byte)'0', (byte)'9') ? hash : StableHash.Add(hash, folder);
    }
}

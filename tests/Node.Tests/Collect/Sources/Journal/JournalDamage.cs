namespace Weir.Node.Tests.Collect.Sources.Journal;

/// <summary>Changes the entry objects of a real journal file.</summary>
internal static class JournalDamage
{
    private const int HeaderSizeOffset = 88, LastNumberOffset = 160, EntryType = 3;

    /// <param name="first">A sequence number.</param>
    public static void ZeroEntries(string path, int first, int count)
    {
        var bytes = File.ReadAllBytes(path);
        for (var at = BitConverter.ToInt32(bytes, HeaderSizeOffset); bytes[at] != 0;)
        {
            var size = (BitConverter.ToInt32(bytes, at + 8) + 7) & ~7;
            var number = BitConverter.ToInt64(bytes, at + 16);
            if (bytes[at] == EntryType && number >= first && number < first + count) Array.Clear(bytes, at, size);
            at += size;
        }

        File.WriteAllBytes(path, bytes);
    }

    /// <summary>The next entry gets a higher number, as if those before it had gone to another user's file.</summary>
    public static void SkipNumbers(string path, int count)
    {
        var bytes = File.ReadAllBytes(path);
        BitConverter.GetBytes(BitConverter.ToInt64(bytes, LastNumberOffset) + count).CopyTo(bytes, LastNumberOffset);
        File.WriteAllBytes(path, bytes);
    }
}

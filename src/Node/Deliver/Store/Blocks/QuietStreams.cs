namespace Weir.Node.Deliver.Store.Blocks;

/// <summary>The section with a second copy of a block's smallest streams. A quiet service has a few lines in each of
/// hundreds of blocks, and its search would otherwise decompress all of those.</summary>
/// <seealso href="docs/formats/store-blocks.md"/>
internal static class QuietStreams
{
    /// <summary>The copy of the smallest streams takes at most 1/64 of a block. To find 1,000 lines of a larger stream,
    /// a search usually decodes fewer than 50 blocks.</summary>
    private const int CopiesPerBlock = 64;

    /// <param name="labels">The content of the block's labels section. <paramref name="lines"/> is that of its lines
    /// section.</param>
    public static void Write(ReadOnlySpan<byte> labels, ReadOnlySpan<byte> lines, PooledBytes section)
    {
        var sizes = new List<long>();
        for (var reader = new LabelsReader(labels); reader.TryRead();) sizes.Add(reader.Text.Length + reader.Bytes);
        var isQuiet = new bool[sizes.Count];
        var room = sizes.Sum() / CopiesPerBlock;
        using var indexes = new PooledBytes();
        foreach (var (index, size) in sizes.Index().OrderBy(stream => stream.Item))
        {
            room -= size;
            if (room < 0) break;
            isQuiet[index] = true;
            indexes.WriteNumber(index);
        }

        section.WriteBytes(indexes.Span);
        if (indexes.Length > 0) BlockDecoder.Decode(labels, lines, index => isQuiet[index], section);
    }

    /// <summary>Whether streams of this size can be in the block's copy. This lets most searches skip reading the
    /// section.</summary>
    public static bool MayHave(long bytes, long blockBytes) => bytes <= 2 * blockBytes / CopiesPerBlock;

    /// <param name="wanted">The indexes of the wanted streams.</param>
    /// <param name="request">A <c>PushRequest</c>, which can have other streams too.</param>
    /// <returns>False if the section lacks a wanted stream.</returns>
    public static bool TryRead(ReadOnlySpan<byte> section, List<int> wanted, out ReadOnlySpan<byte> request)
    {
        var reader = new SectionReader(section);
        var quiet = new HashSet<int>();
        for (var indexes = new SectionReader(reader.ReadBytes()); !indexes.IsAtEnd;)
            quiet.Add((int)indexes.ReadNumber());
        request = section[reader.Offset..];
        return quiet.IsSupersetOf(wanted);
    }
}

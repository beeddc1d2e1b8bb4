using System.IO.Hashing;
using Google.Protobuf;
using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Watch.HostChecks.Model;

/// <summary>Stores the record of one platform in a file, preceded by its CRC-32. Only one thread may write at a
/// time.</summary>
/// <param name="folder">The folder of the file; null disables storing.</param>
internal class ChecksumFile(string? folder, string name)
{
    private readonly string? _path = folder is null ? null : Path.Combine(folder, name);
    private byte[] _saved = [];
    private volatile string? _error;

    /// <summary>Why the last write failed; null if it succeeded.</summary>
    public string? Error => _error;

    /// <summary>There was a file, but it was damaged or of a later release.</summary>
    public bool WasUnreadable { get; private set; }

    /// <returns>Null if the file is missing or unreadable.</returns>
    public T? Load<T>(MessageParser<T> parser, Predicate<T> hasKnownFormat) where T : class, IMessage<T>
    {
        if (!File.Exists(_path)) return null;
        var record = TryRead(_path, parser);
        if (record is not null && hasKnownFormat(record)) return record;
        WasUnreadable = true;
        return null;
    }

    /// <summary>Writes only if the content has changed.</summary>
    public void Save(byte[] content)
    {
        try
        {
            if (_path is not null && !content.AsSpan().SequenceEqual(_saved))
                WholeFile.ReplaceBytes(_path, [.. Crc32.Hash(content), .. content], WholeFile.Private);
            _saved = content;
            _error = null;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            _error = failure.Message;
        }
    }

    private T? TryRead<T>(string path, MessageParser<T> parser) where T : class, IMessage<T>
    {
        try
        {
            var bytes = File.ReadAllBytes(path);
            var content = bytes[Math.Min(sizeof(uint), bytes.Length)..];
            if (!bytes.AsSpan().StartsWith(Crc32.Hash(content))) return null;
            _saved = content;
            return parser.ParseFrom(content);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}

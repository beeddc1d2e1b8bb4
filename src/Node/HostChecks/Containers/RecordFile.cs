using System.IO.Hashing;
using System.Text;
using Weir.Node.Platform.Linux;
using Weir.Protocol.Cluster;

namespace Weir.Node.HostChecks.Containers;

/// <summary>Keeps the <see cref="EngineRecord"/> of one engine across restarts. One writer at a time.</summary>
/// <param name="folder">Null keeps nothing.</param>
/// <seealso href="docs/formats/service-record.md"/>
internal sealed class RecordFile(string? folder, string address)
{
    private const int Format = 1;

    private readonly string? _path = folder is null ? null
        : Path.Combine(folder, $"services-{XxHash64.HashToUInt64(Encoding.UTF8.GetBytes(address)):x16}");

    private byte[] _saved = [];
    private volatile string? _error;

    /// <summary>Why the last write has failed; null if it has not.</summary>
    public string? Error => _error;

    /// <summary>There was a file, but it was damaged or of a later release.</summary>
    public bool WasUnreadable { get; private set; }

    public EngineRecord Load()
    {
        var record = File.Exists(_path) ? TryRead(_path) : new EngineRecord { Format = Format };
        if (record?.Format == Format) return record;
        WasUnreadable = true;
        return new EngineRecord { Format = Format };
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

    private EngineRecord? TryRead(string path)
    {
        try
        {
            var bytes = File.ReadAllBytes(path);
            var content = bytes[Math.Min(sizeof(uint), bytes.Length)..];
            if (!bytes.AsSpan().StartsWith(Crc32.Hash(content))) return null;
            _saved = content;
            return EngineRecord.Parser.ParseFrom(content);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}

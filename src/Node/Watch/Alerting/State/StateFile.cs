using System.IO.Hashing;
using Google.Protobuf;
using Weir.Node.OperatingSystem.Linux;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Watch.Alerting.State;

/// <summary>Keeps one protobuf message across restarts.</summary>
internal interface IStateFile
{
    Fault? Fault { get; }

    /// <summary>The last write has failed.</summary>
    bool HasFailed { get; }

    /// <returns>An empty message if the file is missing or damaged.</returns>
    T Load<T>(MessageParser<T> parser) where T : IMessage<T>, new();

    void Write(byte[] content);
}

/// <summary>Stores a protobuf message in a file, preceded by its CRC-32. A disk failure becomes a fault, and alerting
/// continues from memory.</summary>
internal sealed class StateFile(string path, TimeProvider time) : IStateFile
{
    private static readonly TimeSpan ResetShownFor = TimeSpan.FromHours(1);

    private Fault? _reset;
    private volatile Fault? _unsaved;

    public Fault? Fault => _unsaved ?? (time.GetUtcNow() - _reset?.Since < ResetShownFor ? _reset : null);

    public bool HasFailed => _unsaved is not null;

    public T Load<T>(MessageParser<T> parser) where T : IMessage<T>, new()
    {
        try
        {
            if (!File.Exists(path)) return new();
            var bytes = File.ReadAllBytes(path);
            ReadOnlySpan<byte> content = bytes.AsSpan(Math.Min(sizeof(uint), bytes.Length));
            return bytes.AsSpan().StartsWith(Crc32.Hash(content)) ? parser.ParseFrom(content)
                : throw new IOException("the checksum does not match");
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            var fault = AlertFaults.StateUnusable.Create(path).With("damage", failure.Message);
            _reset = fault with { Since = time.GetUtcNow() };
            return new();
        }
    }

    public void Write(byte[] content)
    {
        try
        {
            WholeFile.ReplaceBytes(
                path, [.. Crc32.Hash(content), .. content], UnixFileMode.UserRead | UnixFileMode.UserWrite);
            _unsaved = null;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            _unsaved = AlertFaults.StateUnusable.Create(path).With("error", failure.Message);
        }
    }
}

using Weir.Protocol.Docker;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.ContainerLogs;

/// <summary>A request for the log of a container.</summary>
/// <param name="Since">Unix nanoseconds; 0 for all. Earlier lines may come too.</param>
/// <param name="Follow">False: the response ends with the last line that is there now.</param>
/// <param name="Tail">Only this many of the last lines; 0 for all. A kubelet is only asked for one.</param>
internal sealed record LogRequest(long Since, bool Follow, int Tail = 0);

/// <summary>How to parse one response.</summary>
/// <param name="IsRaw">Its messages have no frames.</param>
internal sealed record LogFormat(LogOrigin Origin, bool IsRaw);

/// <summary>What a server does at a record that it cannot decode.</summary>
internal enum DamageResponse : byte
{
    Error,

    /// <summary>Docker 20.10 often leaves out some of the following records, without an error.</summary>
    SkipRecords,

    /// <summary>Docker 27.4 and later leave out the rest of the file, without an error.</summary>
    SkipFile,
}

/// <summary>What is known about a log before it is opened.</summary>
/// <param name="IsTerminal">It has only one stream.</param>
internal sealed record LogTraits(LogServer Server, bool IsTerminal)
{
    /// <summary>The server moves on to new files.</summary>
    public bool Rotates { get; init; }

    /// <summary>The size at which it does that at once; 0 if it does not. A kubelet looks every ten seconds.</summary>
    public long FileBytes { get; init; }

    /// <summary>A follower misses a rotation that happens while it sends the existing lines.</summary>
    public bool MissesEarlyRotation { get; init; }

    /// <summary>A follower often ends before the last line of a run.</summary>
    public bool EndsEarly { get; init; }

    /// <summary>The server decodes all lines before <c>since</c>, and finds a <c>tail</c> without that.</summary>
    public bool ScansFromStart { get; init; }

    /// <summary>The server applies <c>since</c> only until a line has passed.</summary>
    public bool FiltersOnlyStart { get; init; }

    /// <summary>Docker 20.10 leaves out all rotated files if the oldest compressed one ends before <c>since</c>. And
    /// overlapping requests share decompressed copies by name, although a rotation renames the files.</summary>
    public bool ConfusesCompressedFiles { get; init; }

    /// <summary>A missing position has another cause than size.</summary>
    public bool HasNoSizeLimit { get; init; }

    public DamageResponse AtDamage { get; init; }

    /// <summary>The container is older than this process, so a power cut may have damaged its log.</summary>
    public bool PredatesReader { get; init; }

    /// <summary>The log disappears milliseconds after the exit.</summary>
    public bool RemovesItself { get; init; }

    /// <summary>See <see cref="RunLease"/>.</summary>
    public bool DropsLinesAfterExit { get; init; }

    /// <summary>The log is read without following it.</summary>
    public bool IsFinite { get; init; }
}

/// <summary>The server of container logs, and what all readers of one component share.</summary>
/// <param name="Receivers">Read once a batch.</param>
/// <param name="OwnId">The container that Weir runs in; "" for none.</param>
internal abstract record LogContext(
    IComponentHost Host, ISourcePositions Positions, Func<IReadOnlyList<ILogsReceiver>> Receivers, string OwnId = "")
{
    internal abstract OpenLogs Logs { get; }

    /// <inheritdoc cref="ContainerLines.KeepsEmptyLines"/>
    internal Func<bool> KeepsEmptyLines { get; init; } = () => false;

    /// <summary>Spreads the checks of many containers over time.</summary>
    internal Random Random { get; init; } = Random.Shared;

    /// <returns>Null: the container is gone.</returns>
    /// <exception cref="IOException">It cannot be had now.</exception>
    internal abstract Task<HttpResponseMessage?> OpenLogAsync(
        string id, LogTraits traits, LogRequest request, CancellationToken cancel);

    /// <exception cref="IOException">It cannot be known now.</exception>
    internal virtual Task<LogFormat> ReadFormatAsync(
        string id, LogTraits traits, HttpResponseMessage log, CancellationToken cancel) =>
        Task.FromResult(new LogFormat(new LogOrigin(traits.Server), traits.IsTerminal));

    /// <summary>Whether the run that a response belongs to is known to go on.</summary>
    internal virtual Task<bool> IsRunningAsync(string id, LogOrigin run, CancellationToken cancel) =>
        Task.FromResult(true);

    /// <summary>Whether a container that has no tail was removed.</summary>
    /// <param name="name">"" if it is unknown.</param>
    /// <exception cref="IOException">It cannot be known now.</exception>
    internal abstract Task<bool> IsGoneAsync(string id, string name, CancellationToken cancel);

    /// <summary>Whether a removed container of this name ran Weir, and nothing else.</summary>
    /// <exception cref="IOException">It cannot be known now.</exception>
    internal virtual Task<bool> WasWeirAsync(string name, CancellationToken cancel) => Task.FromResult(false);

    internal abstract void Count(in LineCounts counts);

    /// <summary>The reader begins or ends waiting for its pipeline.</summary>
    internal virtual void NoteSending(bool isSending)
    {
    }
}

using Weir.Protocol.Docker;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.ContainerLogs;

/// <summary>A request for the log of a container.</summary>
/// <param name="Since">The start time in Unix nanoseconds, or 0 for the whole log. The server may send earlier lines
/// too.</param>
/// <param name="Follow">If false, the response ends with the log's current last line.</param>
/// <param name="Tail">How many of the last lines to request, or 0 for all. For a kubelet, it is only ever 0 or
/// 1.</param>
internal sealed record LogRequest(long Since, bool Follow, int Tail = 0);

/// <summary>How to parse one response.</summary>
/// <param name="IsRaw">Whether the stream is raw text instead of Docker's frames.</param>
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

/// <summary>The properties of a container's log and of its server that are known before the log is opened.</summary>
/// <param name="IsTerminal">Whether the container has a TTY, so that its log has only one stream.</param>
internal sealed record LogTraits(LogServer Server, bool IsTerminal)
{
    /// <summary>Whether the server rotates the log files.</summary>
    public bool Rotates { get; init; }

    /// <summary>The size in bytes at which the server rotates a log file, or 0 if there is no exact size. It is 0 for a
    /// kubelet, which checks the size only every ten seconds.</summary>
    public long FileBytes { get; init; }

    /// <summary>Whether a request with <c>follow</c> misses a rotation that happens while the server sends the existing
    /// lines.</summary>
    public bool MissesEarlyRotation { get; init; }

    /// <summary>Whether a request with <c>follow</c> often ends before the last line that the container
    /// wrote.</summary>
    public bool EndsEarly { get; init; }

    /// <summary>Whether the server decodes all lines before <c>since</c>. A request with <c>tail</c> avoids that
    /// scan.</summary>
    public bool ScansFromStart { get; init; }

    /// <summary>Whether the server applies <c>since</c> only until the first line that matches.</summary>
    public bool FiltersOnlyStart { get; init; }

    /// <summary>Whether the server mishandles compressed rotated files. Docker 20.10 leaves out all rotated files if
    /// the oldest compressed one ends before <c>since</c>. Its concurrent requests also share decompressed copies by
    /// file name, although a rotation renames the files.</summary>
    public bool ConfusesCompressedFiles { get; init; }

    /// <summary>Whether the log has no size limit, so that rotation cannot explain a missing position.</summary>
    public bool HasNoSizeLimit { get; init; }

    public DamageResponse AtDamage { get; init; }

    /// <summary>Whether the container was created before this component started, so that a power cut may have damaged
    /// its log in between.</summary>
    public bool PredatesReader { get; init; }

    /// <summary>Whether the container removes itself (<c>--rm</c>), so that its log disappears milliseconds after the
    /// exit.</summary>
    public bool RemovesItself { get; init; }

    /// <summary>Whether a request with <c>follow</c> drops lines after the container has exited. See
    /// <see cref="RunLease"/>.</summary>
    public bool DropsLinesAfterExit { get; init; }

    /// <summary>The log is read without following it.</summary>
    public bool IsFinite { get; init; }
}

/// <summary>Gives access to the server of container logs, and holds the state that all readers of one component
/// share.</summary>
/// <param name="Receivers">Returns the current receivers. It is called once for each batch.</param>
/// <param name="OwnId">The container that Weir runs in; "" for none.</param>
internal abstract record LogContext(
    IComponentHost Host, ISourcePositions Positions, Func<IReadOnlyList<ILogsReceiver>> Receivers, string OwnId = "")
{
    internal abstract OpenLogs Logs { get; }

    /// <inheritdoc cref="ContainerLines.KeepsEmptyLines"/>
    internal Func<bool> KeepsEmptyLines { get; init; } = () => true;

    /// <summary>Spreads the checks of many containers over time.</summary>
    internal Random Random { get; init; } = Random.Shared;

    /// <returns>The response with the log, or null if the container is gone.</returns>
    /// <exception cref="IOException">The log cannot be opened now.</exception>
    internal abstract Task<HttpResponseMessage?> OpenLogAsync(
        string id, LogTraits traits, LogRequest request, CancellationToken cancel);

    /// <exception cref="IOException">The server cannot be queried now.</exception>
    internal virtual Task<LogFormat> ReadFormatAsync(
        string id, LogTraits traits, HttpResponseMessage log, CancellationToken cancel) =>
        Task.FromResult(new LogFormat(new LogOrigin(traits.Server), traits.IsTerminal));

    /// <summary>Whether the container is known to be still in the run (from start to exit) that <paramref name="run"/>
    /// describes.</summary>
    internal virtual Task<bool> IsRunningAsync(string id, LogOrigin run, CancellationToken cancel) =>
        Task.FromResult(true);

    /// <summary>Asks the server whether the container was removed.</summary>
    /// <param name="name">The container's name, or "" if it is unknown.</param>
    /// <exception cref="IOException">The server cannot be queried now.</exception>
    internal abstract Task<bool> IsGoneAsync(string id, string name, CancellationToken cancel);

    /// <summary>Whether a removed container with this name had Weir as its main process.</summary>
    /// <exception cref="IOException">The server cannot be queried now.</exception>
    internal virtual Task<bool> WasWeirAsync(string name, CancellationToken cancel) => Task.FromResult(false);

    internal abstract void Count(in LineOutcomes counts);

    /// <summary>Called when a reader starts or stops waiting for the pipeline to accept a batch.</summary>
    internal virtual void NoteSending(bool isSending)
    {
    }
}

using Weir.Routing.Foundation.Faults;

namespace Weir.Routing.Foundation.Ports;

/// <summary>The checks that the config doctor runs on the host where a configuration is validated. They change nothing
/// on the host.</summary>
public interface IHostInspection
{
    /// <returns>Why the unix socket cannot be used; null when it can.</returns>
    string? SocketProblem(string path);

    /// <param name="folder">A folder of journal files; "" for the system's journal.</param>
    /// <returns>Why the journal cannot be read; null when it can.</returns>
    string? JournalProblem(string folder);

    /// <returns>Whether an environment variable is set.</returns>
    bool HasVariable(string name);

    /// <param name="name">A collector that a <c>prometheus.exporter.unix</c> may run.</param>
    bool HasCollector(string name);

    bool HasFolder(string path);

    /// <returns>How many files the glob matches now; null when it is malformed.</returns>
    int? CountFiles(string glob);

    internal Fault? FindSocketFault(string path) =>
        SocketProblem(path) is { } error ? DockerFaults.Unreachable.Create(path).With("error", error) : null;

    internal Fault? FindJournalFault(string folder) =>
        JournalProblem(folder) is { } error ? JournalFaults.Unreadable.Create(folder).With("error", error) : null;

    /// <returns>The fault that explains why the files of a target cannot be read; null if no such fault is found.
    /// Faults that are only notes are not returned.</returns>
    internal Fault? FindPathFault(IReadOnlyDictionary<string, string> target) => null;
}

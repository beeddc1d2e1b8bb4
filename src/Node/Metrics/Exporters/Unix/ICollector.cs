using Weir.Node.Platform.Linux;

namespace Weir.Node.Metrics.Exporters.Unix;

/// <summary>Reads one kind of facts about the host.</summary>
internal interface ICollector
{
    /// <summary>What was left out last time, though the rest was read; null for nothing.</summary>
    CollectorFailure? Failure => null;

    /// <summary>Does beforehand what may take long; most have nothing of the kind.</summary>
    /// <exception cref="InvalidDataException">As with <see cref="Collect"/>.</exception>
    ValueTask PrepareAsync(CancellationToken cancel) => ValueTask.CompletedTask;

    /// <summary>Adds what the kernel says now.</summary>
    /// <param name="files">Reads its files.</param>
    /// <param name="page">Takes the samples, in any order.</param>
    /// <returns>False when the host has nothing of this kind.</returns>
    /// <exception cref="InvalidDataException">A file is not what it should be: nothing of this collector is
    /// shown.</exception>
    bool Collect(HostFiles files, FamilyPage page);
}

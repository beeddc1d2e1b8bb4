using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Collect.Metrics.Exporters.Unix;

/// <summary>Collects one kind of host metrics.</summary>
internal interface ICollector
{
    /// <summary>Why a part of the last collection was omitted, or null if it was complete.</summary>
    CollectorFailure? Failure => null;

    /// <summary>Does slow, asynchronous work before <see cref="Collect"/>. Most collectors have none.</summary>
    /// <exception cref="InvalidDataException">A kernel file has an unexpected format.</exception>
    ValueTask PrepareAsync(CancellationToken cancel) => ValueTask.CompletedTask;

    /// <summary>Adds samples with the kernel's current values.</summary>
    /// <param name="files">The reader for the kernel's files.</param>
    /// <param name="page">Receives the samples, in any order.</param>
    /// <returns>False when the host has nothing of this kind.</returns>
    /// <exception cref="InvalidDataException">A kernel file has an unexpected format. All samples of this collector are
    /// then omitted.</exception>
    bool Collect(HostFiles files, FamilyPage page);
}

using System.Runtime.InteropServices;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.OperatingSystem.Linux;

/// <summary>On SIGUSR1, collects all garbage and logs the size of the live heap. Resident memory does not distinguish a
/// leak from garbage, and .NET's diagnostic tools cannot attach to the native build.</summary>
internal static class HeapSignal
{
    private const PosixSignal User1 = (PosixSignal)10;

    public static IDisposable Register(IProcessLog log) => PosixSignalRegistration.Create(User1, signal =>
    {
        signal.Cancel = true;
        MemoryRelease.EmptyPool();
        GC.Collect();
        log.Write(LogSeverity.Info, "memory", "collected garbage",
            new LogField("heap_bytes", GC.GetGCMemoryInfo(GCKind.FullBlocking).PromotedBytes));
    });
}

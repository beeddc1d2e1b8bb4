using System.Diagnostics.CodeAnalysis;
using Confluent.Kafka;
using Weir.Node.OperatingSystem.Linux;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Sources.Kafka;

/// <summary>librdkafka, loaded when a topic is first read: nothing else needs it.</summary>
internal static class KafkaLibrary
{
    /// <summary>glibc returns larger blocks to the system when they are freed. By default it raises this threshold to
    /// the largest block so far, and the thread of each broker then keeps up to 64 MiB.</summary>
    private const int MappedBytesMin = 1024 * 1024;

    /// <remarks>Confluent.Kafka finds its P/Invoke methods by reflection, so the attribute keeps them from being
    /// trimmed from the native build. It keeps only the methods for <c>librdkafka.so</c>. If that file cannot be
    /// loaded, Confluent.Kafka tries other builds of the library, which ends in an
    /// <see cref="InvalidOperationException"/>.</remarks>
    /// <exception cref="ComponentException">librdkafka cannot be loaded.</exception>
    [DynamicDependency(
        DynamicallyAccessedMemberTypes.PublicMethods | DynamicallyAccessedMemberTypes.NonPublicMethods,
        "Confluent.Kafka.Impl.NativeMethods.NativeMethods", "Confluent.Kafka")]
    public static void Load()
    {
        try
        {
            Library.Load();
            _ = LibC.SetAllocatorOption(LibC.AllocatorMapThreshold, MappedBytesMin);
        }
        catch (Exception missing) when (missing is DllNotFoundException or InvalidOperationException or IOException)
        {
            throw new ComponentException(
                KafkaFaults.LibraryMissing.Create(Path.Combine(AppContext.BaseDirectory, "librdkafka.so")));
        }
    }
}

using System.Diagnostics.CodeAnalysis;
using Confluent.Kafka;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Sources.Kafka;

/// <summary>librdkafka, loaded when a topic is first read: nothing else needs it.</summary>
internal static class KafkaLibrary
{
    /// <remarks>Confluent.Kafka finds its imports by reflection, so the native build has to keep them. It keeps only
    /// those for <c>librdkafka.so</c>: the search for another build then ends in an invalid operation.</remarks>
    /// <exception cref="ComponentException">librdkafka cannot be loaded.</exception>
    [DynamicDependency(
        DynamicallyAccessedMemberTypes.PublicMethods | DynamicallyAccessedMemberTypes.NonPublicMethods,
        "Confluent.Kafka.Impl.NativeMethods.NativeMethods", "Confluent.Kafka")]
    public static void Load()
    {
        try
        {
            Library.Load();
        }
        catch (Exception missing) when (missing is DllNotFoundException or InvalidOperationException or IOException)
        {
            throw new ComponentException(
                KafkaFaults.LibraryMissing.Create(Path.Combine(AppContext.BaseDirectory, "librdkafka.so")));
        }
    }
}

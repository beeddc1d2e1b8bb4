using Weir.Routing.Configuration.Values;

namespace Weir.Routing.Pipeline.Telemetry;

/// <summary>The type of the <c>storage</c> argument of a receiver or a queue. It has no members, because the spool
/// stores every queue and every position whether or not a storage is configured.</summary>
[TypeName("otelcol.Storage")]
public interface IStorageHandler;

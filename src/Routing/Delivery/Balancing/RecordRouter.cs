using System.Buffers.Binary;
using System.IO.Hashing;
using Weir.Protocol.Collections;
using Weir.Protocol.Otlp;
using Weir.Protocol.Protobuf;
using Weir.Routing.Configuration.Binding;

namespace Weir.Routing.Delivery.Balancing;

/// <summary>The property that decides a record's backend: records with the same value go to the same backend.</summary>
public enum RoutingKey
{
    [Spelling("traceID")]
    TraceId,
    Service,
    Resource,
    Metric,

    [Spelling("streamID")]
    StreamId,
}

/// <summary>Splits OTLP requests by the backends of their records. Thread-safe.</summary>
internal sealed class RecordRouter(BackendRing ring, RoutingKey routingKey)
{
    /// <summary>The placeholder endpoint for data that is stored while there is no backend.</summary>
    public const string NoBackend = "(no backend)";

    private const int ResourceField = 1; // in ResourceSpans, ResourceLogs and ResourceMetrics
    private const int AttributesField = 1; // in Resource
    private const int SpanTraceField = 1;
    private const int LogTraceField = 9;
    private const int MetricNameField = 1;

    /// <param name="request">A request that <see cref="ExportRequest.TryInspect"/> has validated.</param>
    /// <returns>The index of each backend that gets records, with its part of the request. The caller disposes of the
    /// parts.</returns>
    public List<(int Backend, TelemetryBatch Part)> Split(OtlpSignal signal, ReadOnlySpan<byte> request)
    {
        var owners = new List<int>();
        var resources = new FieldReader(request);
        while (TryFind(ref resources, ExportRequest.ResourcesField)) AddOwners(signal, resources.Bytes, owners);

        var parts = new List<(int, TelemetryBatch)>();
        var wanted = new bool[owners.Count];
        var scratch = BufferPool.Rent(request.Length);
        foreach (var backend in owners.Distinct())
        {
            for (var i = 0; i < wanted.Length; i++) wanted[i] = owners[i] == backend;
            var part = scratch.AsSpan(0, ExportRequestSlice.Write(request, wanted, scratch));
            ExportRequest.TryInspect(signal, part, out var facts, out _);
            if (facts.Items == 0) continue; // the part has only metrics without data points
            var bytes = BufferPool.Rent(part.Length);
            part.CopyTo(bytes);
            parts.Add((backend, new TelemetryBatch(signal, bytes, part.Length, facts)));
        }

        BufferPool.Return(scratch);
        return parts;
    }

    /// <summary>Returns the routing key for a signal. If the signal lacks the configured key, the closest key that it
    /// has is used.</summary>
    private RoutingKey KeyOf(OtlpSignal signal) => (routingKey, signal) switch
    {
        (RoutingKey.TraceId, OtlpSignal.Metrics) => RoutingKey.Service,
        (RoutingKey.Metric or RoutingKey.StreamId, not OtlpSignal.Metrics) => RoutingKey.Resource,
        _ => routingKey,
    };

    /// <summary>Adds the backend of each record of a resource.</summary>
    private void AddOwners(OtlpSignal signal, ReadOnlySpan<byte> records, List<int> owners)
    {
        var key = KeyOf(signal);
        var resource = Find(records, ResourceField);
        var identity = key is RoutingKey.Resource or RoutingKey.StreamId ? IdentityOf(resource) : 0;
        var common = key == RoutingKey.Service ? FindByService(signal, resource) : FindByHash(identity);
        var scopes = new FieldReader(records);
        while (TryFind(ref scopes, ExportRequest.ScopesField))
        {
            var items = new FieldReader(scopes.Bytes);
            while (TryFind(ref items, ExportRequest.ItemsField))
            {
                owners.Add(key switch
                {
                    RoutingKey.TraceId => FindByTrace(signal, items.Bytes),
                    RoutingKey.Metric => ring.Find(Find(items.Bytes, MetricNameField)),
                    RoutingKey.StreamId =>
                        FindByHash(XxHash64.HashToUInt64(Find(items.Bytes, MetricNameField), (long)identity)),
                    _ => common,
                });
            }
        }
    }

    /// <summary>Chooses a record's backend by its trace id. Records without one are spread over all backends.</summary>
    private int FindByTrace(OtlpSignal signal, ReadOnlySpan<byte> record)
    {
        var trace = Find(record, signal == OtlpSignal.Logs ? LogTraceField : SpanTraceField);
        return ring.Find(trace.ContainsAnyExcept((byte)0) ? trace : record);
    }

    private int FindByService(OtlpSignal signal, ReadOnlySpan<byte> resource)
    {
        ReadOnlySpan<byte> name = [];
        var attributes = new FieldReader(resource);
        while (TryFind(ref attributes, AttributesField))
        {
            if (!Find(attributes.Bytes, OtlpValue.KeyField).SequenceEqual("service.name"u8)) continue;
            name = Find(Find(attributes.Bytes, OtlpValue.ValueField), OtlpValue.TextField);
            break;
        }

        // Hash the same key as the OpenTelemetry Collector: "service.name=NAME|" for spans, else the bare name.
        return signal == OtlpSignal.Traces ? ring.Find((byte[])[.. "service.name="u8, .. name, (byte)'|'])
            : ring.Find(name);
    }

    private int FindByHash(ulong hash)
    {
        Span<byte> key = stackalloc byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64LittleEndian(key, hash);
        return ring.Find(key);
    }

    /// <summary>Hashes the attributes of a resource. The hashes are summed, so that their order does not
    /// matter.</summary>
    private static ulong IdentityOf(ReadOnlySpan<byte> resource)
    {
        var identity = 0UL;
        var attributes = new FieldReader(resource);
        while (TryFind(ref attributes, AttributesField))
        {
            var name = XxHash64.HashToUInt64(Find(attributes.Bytes, OtlpValue.KeyField));
            identity += XxHash64.HashToUInt64(Find(attributes.Bytes, OtlpValue.ValueField), (long)name);
        }

        return identity;
    }

    /// <returns>The field's bytes; empty if the message has no such field.</returns>
    private static ReadOnlySpan<byte> Find(ReadOnlySpan<byte> message, int field)
    {
        var fields = new FieldReader(message);
        return TryFind(ref fields, field) ? message.Slice(fields.BytesOffset, fields.Bytes.Length) : [];
    }

    private static bool TryFind(ref FieldReader fields, int field)
    {
        while (fields.TryRead())
            if (fields.Field == field) return true;
        return false;
    }
}

using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.InteropServices;
using Confluent.Kafka;
using Weir.Node.Collect.Sources.Kafka.Relay;

namespace Weir.Node.Collect.Sources.Kafka;

/// <summary>Lets librdkafka call one consumer back through static functions.</summary>
/// <remarks>Confluent.Kafka passes delegates to the library, and the runtime generates machine code for each of them,
/// which <c>MemoryDenyWriteExecute</c> forbids. This class replaces the functions with which the client registers its
/// delegates: it keeps the delegate, and registers a precompiled function that calls it.</remarks>
/// <seealso href="docs/decisions/0065-kafka.md"/>
internal sealed unsafe partial class KafkaCallbacks(BrokerRelay relay) : IDisposable
{
    private const string Imports = "Confluent.Kafka.Impl.Librdkafka";
    private const string Native = "librdkafka";
    private const int ErrorCanceled = 125;

    /// <summary>The instance for each Kafka client, by the id that librdkafka passes back as its opaque pointer. A
    /// callback after disposal finds no entry here, whereas a GC handle would dangle.</summary>
    private static readonly ConcurrentDictionary<nint, KafkaCallbacks> Clients = new();

    private static readonly Lazy<bool> Interception = new(InterceptAll);

    [ThreadStatic]
    private static KafkaCallbacks? _building;

    private static int _lastId;

    private readonly BrokerRelay _relay = relay;
    private readonly nint _id = Interlocked.Increment(ref _lastId);
    private readonly Delegate?[] _handlers = new Delegate?[(int)Kind.Token + 1];

    private enum Kind { Rebalance, Commit, Error, Log, Token }

    /// <summary>Builds the consumer. The caller must dispose the consumer before this object.</summary>
    public IConsumer<TKey, TValue> Build<TKey, TValue>(ConsumerBuilder<TKey, TValue> builder)
    {
        KafkaLibrary.Load(); // initializes the static fields that Intercept replaces
        _ = Interception.Value;
        Clients[_id] = _building = this;
        IConsumer<TKey, TValue>? consumer = null;
        try
        {
            consumer = builder.Build();
            return consumer;
        }
        finally
        {
            _building = null;
            if (consumer is null) Dispose();
        }
    }

    public void Dispose() => Clients.TryRemove(_id, out _);

    private static bool InterceptAll()
    {
        Intercept("_conf_set_rebalance_cb", Kind.Rebalance, static conf => SetRebalance(conf, &OnRebalance));
        Intercept("_conf_set_offset_commit_cb", Kind.Commit, static conf => SetCommit(conf, &OnCommit));
        Intercept("_conf_set_error_cb", Kind.Error, static conf => SetError(conf, &OnError));
        Intercept("_conf_set_log_cb", Kind.Log, static conf => SetLog(conf, &OnLog));
        Intercept("_conf_set_oauthbearer_token_refresh_cb", Kind.Token, static conf => SetToken(conf, &OnToken));
        return true;
    }

    [DynamicDependency(DynamicallyAccessedMemberTypes.NonPublicFields, Imports, "Confluent.Kafka")]
    private static void Intercept(string name, Kind kind, Action<nint> register)
    {
        var field = Type.GetType(Imports + ", Confluent.Kafka")
            ?.GetField(name, BindingFlags.NonPublic | BindingFlags.Static)
            ?? throw new MissingFieldException(Imports, name);
        var original = (Delegate)field.GetValue(null)!;
        // Action is contravariant, so this value fits the field whatever its delegate type is.
        field.SetValue(null, new Action<nint, Delegate>((conf, handler) =>
        {
            if (_building is not { } client)
            {
                original.DynamicInvoke(conf, handler); // other clients keep the normal registration
                return;
            }

            client._handlers[(int)kind] = handler;
            SetOpaque(conf, client._id);
            SetConnect(conf, &OnConnect); // Confluent.Kafka has no API for this callback
            register(conf);
        }));
    }

    /// <remarks>No exception of a handler reaches the native caller: Confluent.Kafka's handlers catch all exceptions,
    /// and the consumer throws them from its next call.</remarks>
    private static void Call(nint client, Kind kind, object?[] arguments)
    {
        if (client != 0 && Clients.TryGetValue(GetOpaque(client), out var callbacks))
            callbacks._handlers[(int)kind]?.DynamicInvoke(arguments);
    }

    [UnmanagedCallersOnly]
    private static void OnRebalance(nint client, int error, nint partitions, nint opaque) =>
        Call(client, Kind.Rebalance, [client, (ErrorCode)error, partitions, opaque]);

    [UnmanagedCallersOnly]
    private static void OnCommit(nint client, int error, nint offsets, nint opaque) =>
        Call(client, Kind.Commit, [client, (ErrorCode)error, offsets, opaque]);

    [UnmanagedCallersOnly]
    private static void OnError(nint client, int error, nint reason, nint opaque) =>
        Call(client, Kind.Error, [client, (ErrorCode)error, Marshal.PtrToStringUTF8(reason), opaque]);

    [UnmanagedCallersOnly]
    private static void OnLog(nint client, int level, nint facility, nint text) => Call(
        client, Kind.Log,
        [client, (SyslogLevel)level, Marshal.PtrToStringUTF8(facility), Marshal.PtrToStringUTF8(text)]);

    [UnmanagedCallersOnly]
    private static void OnToken(nint client, nint settings, nint opaque) =>
        Call(client, Kind.Token, [client, settings, opaque]);

    /// <remarks>librdkafka calls this on the thread of the broker, instead of <c>connect(2)</c>.</remarks>
    [UnmanagedCallersOnly]
    private static int OnConnect(int socket, nint address, int addressLength, nint broker, nint opaque) =>
        Clients.TryGetValue(opaque, out var callbacks)
            ? callbacks._relay.Connect(socket, Marshal.PtrToStringUTF8(broker)!) : ErrorCanceled;

    [LibraryImport(Native, EntryPoint = "rd_kafka_opaque")]
    private static partial nint GetOpaque(nint client);

    [LibraryImport(Native, EntryPoint = "rd_kafka_conf_set_opaque")]
    private static partial void SetOpaque(nint conf, nint opaque);

    [LibraryImport(Native, EntryPoint = "rd_kafka_conf_set_connect_cb")]
    private static partial void SetConnect(nint conf, delegate* unmanaged<int, nint, int, nint, nint, int> callback);

    [LibraryImport(Native, EntryPoint = "rd_kafka_conf_set_rebalance_cb")]
    private static partial void SetRebalance(nint conf, delegate* unmanaged<nint, int, nint, nint, void> callback);

    [LibraryImport(Native, EntryPoint = "rd_kafka_conf_set_offset_commit_cb")]
    private static partial void SetCommit(nint conf, delegate* unmanaged<nint, int, nint, nint, void> callback);

    [LibraryImport(Native, EntryPoint = "rd_kafka_conf_set_error_cb")]
    private static partial void SetError(nint conf, delegate* unmanaged<nint, int, nint, nint, void> callback);

    [LibraryImport(Native, EntryPoint = "rd_kafka_conf_set_log_cb")]
    private static partial void SetLog(nint conf, delegate* unmanaged<nint, int, nint, nint, void> callback);

    [LibraryImport(Native, EntryPoint = "rd_kafka_conf_set_oauthbearer_token_refresh_cb")]
    private static partial void SetToken(nint conf, delegate* unmanaged<nint, nint, nint, void> callback);
}

using System.Runtime.InteropServices;

namespace Weir.Support;

/// <summary>The mock cluster of librdkafka: brokers on loopback that speak Kafka's protocol, with groups and offsets.
/// They have no TLS and no SASL.</summary>
/// <remarks>The library comes with the program, so only projects that refer to it can use this.</remarks>
public sealed partial class MockKafka : IDisposable
{
    // Kinds of requests, as the protocol has them.
    public const short Fetch = 1;
    public const short ListOffsets = 2;
    public const short OffsetCommit = 8;
    public const short JoinGroup = 11;

    private const string Library = "librdkafka";
    private const int AllBrokers = -1;

    private readonly nint _client;
    private readonly nint _cluster;

    public MockKafka(int brokers = 1)
    {
        var settings = rd_kafka_conf_new();
        Check(rd_kafka_conf_set(settings, "log_level", "0", 0, 0));
        _client = rd_kafka_new(0, settings, 0, 0);
        _cluster = rd_kafka_mock_cluster_new(_client, brokers);
        rd_kafka_mock_group_initial_rebalance_delay_ms(_cluster, 1);
        Brokers = Marshal.PtrToStringUTF8(rd_kafka_mock_cluster_bootstraps(_cluster))!;
    }

    /// <summary>Their addresses, with commas between.</summary>
    public string Brokers { get; }

    public void CreateTopic(string topic, int partitions = 1) =>
        Check(rd_kafka_mock_topic_create(_cluster, topic, partitions, 1));

    /// <summary>Removes old messages of the first partition, as retention does.</summary>
    public void RemoveBefore(string topic, long offset) =>
        Check(rd_kafka_mock_partition_delete_records(_cluster, topic, 0, offset));

    /// <summary>Answers requests of a kind with an error, until <see cref="Allow"/>.</summary>
    public void Refuse(short request, int error)
    {
        int[] errors = [.. Enumerable.Repeat(error, 100_000)];
        rd_kafka_mock_push_request_errors_array(_cluster, request, (nuint)errors.Length, errors);
    }

    public void Allow(short request) => rd_kafka_mock_clear_request_errors(_cluster, request);

    /// <summary>Makes the brokers as old as one that knows no later version of a request.</summary>
    public void LimitVersion(short request, short versionMax) =>
        Check(rd_kafka_mock_set_apiversion(_cluster, request, 0, versionMax));

    /// <summary>The brokers close their connections and take no new ones.</summary>
    public void Leave() => Check(rd_kafka_mock_broker_set_down(_cluster, AllBrokers));

    public void Return() => Check(rd_kafka_mock_broker_set_up(_cluster, AllBrokers));

    /// <summary>The brokers keep their connections, and delay each response.</summary>
    public void Delay(TimeSpan delay) =>
        Check(rd_kafka_mock_broker_set_rtt(_cluster, AllBrokers, (int)delay.TotalMilliseconds));

    /// <summary>Has the first broker send its clients to another port.</summary>
    public void Advertise(string host, int port) => rd_kafka_mock_broker_set_host_port(_cluster, 1, host, port);

    public void Dispose()
    {
        rd_kafka_mock_cluster_destroy(_cluster);
        rd_kafka_destroy(_client);
    }

    private static void Check(int error)
    {
        if (error != 0) throw new InvalidOperationException($"the mock cluster answers with the error {error}");
    }

    [LibraryImport(Library)]
    private static partial nint rd_kafka_conf_new();

    [LibraryImport(Library, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int rd_kafka_conf_set(nint settings, string name, string value, nint error, nuint size);

    [LibraryImport(Library)]
    private static partial nint rd_kafka_new(int type, nint settings, nint error, nuint size);

    [LibraryImport(Library)]
    private static partial void rd_kafka_destroy(nint client);

    [LibraryImport(Library)]
    private static partial nint rd_kafka_mock_cluster_new(nint client, int brokers);

    [LibraryImport(Library)]
    private static partial void rd_kafka_mock_cluster_destroy(nint cluster);

    [LibraryImport(Library)]
    private static partial nint rd_kafka_mock_cluster_bootstraps(nint cluster);

    [LibraryImport(Library)]
    private static partial void rd_kafka_mock_group_initial_rebalance_delay_ms(nint cluster, int delay);

    [LibraryImport(Library, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int rd_kafka_mock_topic_create(nint cluster, string topic, int partitions, int replicas);

    [LibraryImport(Library, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int rd_kafka_mock_partition_delete_records(
        nint cluster, string topic, int partition, long before);

    [LibraryImport(Library)]
    private static partial void rd_kafka_mock_push_request_errors_array(
        nint cluster, short request, nuint count, int[] errors);

    [LibraryImport(Library)]
    private static partial void rd_kafka_mock_clear_request_errors(nint cluster, short request);

    [LibraryImport(Library)]
    private static partial int rd_kafka_mock_set_apiversion(nint cluster, short request, short least, short most);

    [LibraryImport(Library)]
    private static partial int rd_kafka_mock_broker_set_down(nint cluster, int broker);

    [LibraryImport(Library)]
    private static partial int rd_kafka_mock_broker_set_up(nint cluster, int broker);

    [LibraryImport(Library)]
    private static partial int rd_kafka_mock_broker_set_rtt(nint cluster, int broker, int milliseconds);

    [LibraryImport(Library, StringMarshalling = StringMarshalling.Utf8)]
    private static partial void rd_kafka_mock_broker_set_host_port(nint cluster, int broker, string host, int port);
}

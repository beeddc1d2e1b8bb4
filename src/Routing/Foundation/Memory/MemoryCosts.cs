namespace Weir.Routing.Foundation.Memory;

/// <summary>The heap that one item takes, in bytes. <see cref="HeapRoom"/> derives the limits from these
/// figures.</summary>
/// <seealso href="docs/memory.md"/>
internal static class MemoryCosts
{
    /// <summary>A tenant's builder, lane and metrics, for each endpoint.</summary>
    public const int Tenant = 57 * 1024;

    /// <summary>An HTTP/1.1 connection with an unfinished request.</summary>
    public const int Connection = 24 * 1024;

    /// <summary>What HTTP/2 adds to a connection.</summary>
    public const int Http2 = 24 * 1024;

    /// <summary>What TLS adds to a connection. OpenSSL allocates it outside the heap, but within the memory
    /// limit.</summary>
    public const int Tls = 56 * 1024;

    /// <summary>A scrape target with its connection and a few series.</summary>
    public const int Target = 16 * 1024;

    public const int ScrapedSeries = 320;

    /// <summary>One byte of a scrape's response: its buffer, which has doubled until it fitted, and the tables that
    /// grow while it is parsed.</summary>
    public const int PageByte = 4;

    /// <summary>One byte of the name and labels of a single scraped series: in the response, as text, encoded, and in
    /// the requests of its sample and its staleness marker.</summary>
    public const int SeriesByte = 9;

    /// <summary>One byte of a file or response that is read whole: in a buffer that doubles, and as UTF-16.</summary>
    public const int TextByte = 6;

    /// <summary>One byte of a list of targets in JSON: as text, parsed, and in its targets.</summary>
    public const int JsonTargetsByte = 16;

    public const int YamlTargetsByte = 40;

    /// <summary>A target of such a list, with its copies in the components that use it.</summary>
    public const int ListedTarget = 1536;

    /// <summary>What each label of its group adds to a listed target.</summary>
    public const int ListedLabel = 96;

    /// <summary>One byte of a fetch from Kafka. Compressed log lines grow about 32 times in librdkafka, and a response
    /// should take a quarter of the room.</summary>
    public const int FetchedByte = 128;

    /// <summary>One byte of a batch that librdkafka has decompressed. It is outside the heap but within the memory
    /// limit, and the heap's garbage does not make way for it.</summary>
    public const double DecompressedByte = 1.5;

    /// <summary>What librdkafka adds to each message.</summary>
    public const int FetchedMessage = 400;

    /// <summary>A pushed series in the caches of its receiver, of a relabeling component and of its destination. It is
    /// twice the measured figure, so that caches leave half of the room to requests.</summary>
    public const int CachedSeries = 1300;

    /// <summary>A series of <c>otelcol.connector.spanmetrics</c>, with its copy in a report.</summary>
    public const int SpanSeries = 1400;

    /// <summary>An edge of <c>otelcol.connector.servicegraph</c>, with its copy in a report.</summary>
    public const int GraphEdge = 2400;

    /// <summary>A series of <c>stage.metrics</c> with its labels.</summary>
    public const int StreamSeries = 900;

    /// <summary>One line of such a series in a response of <c>/metrics</c>.</summary>
    public const int ExposedLine = 500;

    /// <summary>A stream of a push to the embedded store, beside its labels: its rows and their summaries.</summary>
    public const int StoredStream = 1024;

    /// <summary>One byte of the lines that the embedded store merges into a block.</summary>
    public const int MergedByte = 6;

    /// <summary>One byte of an entry that is larger than a batch. It is in its batch, in a fragment before and after
    /// compression, in the spool's transaction and in a request.</summary>
    public const int LargeEntryByte = 5;

    /// <summary>One byte of a query's result: as UTF-16, and in the response while its buffer doubles.</summary>
    public const int ResultByte = 5;

    /// <summary>One byte of an OTLP request that a processor has parsed and changed.</summary>
    public const int ParsedByte = 36;
}

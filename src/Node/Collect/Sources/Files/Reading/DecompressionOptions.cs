using Weir.Routing.Configuration.Binding;

namespace Weir.Node.Collect.Sources.Files.Reading;

/// <summary><c>decompression</c> reads compressed files. Each is read once, from start to end.</summary>
public sealed record DecompressionOptions
{
    /// <summary>Whether the files are compressed.</summary>
    [Argument("enabled", Required = true)]
    public bool Enabled { get; init; }

    /// <summary>Compression format of the files.</summary>
    [Argument("format", Required = true)]
    public CompressionFormat Format { get; init; }

    /// <summary>How long to wait before a new file is read, so that it can be written completely.</summary>
    [Argument("initial_delay")]
    [Wait]
    public TimeSpan InitialDelay { get; init; }
}

namespace Weir.Bench.Rate;

/// <summary>Files in a folder.</summary>
/// <param name="label">Of the component that reads them.</param>
internal sealed class FileSources(string folder, int count, string label = "rate") : ISources
{
    private readonly FileStream[] _files =
    [
        .. Enumerable.Range(0, count).Select(number => new FileStream(
            Path.Combine(folder, $"{number}.log"), FileMode.Append, FileAccess.Write, FileShare.Read, bufferSize: 0)),
    ];

    public string Configuration(string receiver) =>
        $$"""
        loki.source.file "{{label}}" {
        	targets    = [{ __path__ = "{{folder}}/*.log", job = "bench" }]
        	forward_to = [{{receiver}}]

        	file_match {
        		enabled = true
        	}
        }

        """;

    /// <summary>What is written before that is read as well.</summary>
    public Task ReadByAsync(int processes) => Task.CompletedTask;

    public void Write(int source, ReadOnlySpan<byte> lines) => _files[source].Write(lines);

    public async ValueTask DisposeAsync()
    {
        foreach (var file in _files) await file.DisposeAsync();
    }
}

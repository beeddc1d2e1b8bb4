using System.Globalization;
using Weir.Bench.Throughput;

namespace Weir.Bench.Samples;

/// <summary>A Weir process that logs to a file, so that the size of its heap can be read.</summary>
/// <param name="path">Its storage folder. The configuration and the log are beside it.</param>
internal sealed class LoggedRun(string weir, string path, string configuration)
    : MeasuredProcess("sh", CreateArguments(weir, path, configuration))
{
    private const int Collections = 10;
    private const int User1 = 10;

    private readonly string _log = $"{path}.log";

    /// <summary>The least of several full collections, because the first ones can include a backlog.</summary>
    public async Task<long> MeasureHeapAsync()
    {
        for (var i = 0; i < Collections; i++)
        {
            Signal(User1);
            await Task.Delay(TimeSpan.FromMilliseconds(730));
        }

        return (await File.ReadAllTextAsync(_log)).Split("heap_bytes=").Skip(1)
            .Min(rest => long.Parse(rest.Split()[0], CultureInfo.InvariantCulture));
    }

    private static string[] CreateArguments(string weir, string path, string configuration)
    {
        File.WriteAllText($"{path}.alloy", configuration);
        return
        [
            "-c", "exec \"$0\" run \"$1.alloy\" --storage.path \"$1\" --server.http.listen-addr 127.0.0.1:0 "
                + ">\"$1.log\" 2>&1",
            weir, path,
        ];
    }
}

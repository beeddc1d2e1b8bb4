using System.Diagnostics;
using Weir.Support;

namespace Weir.Node.Tests.Deployment;

/// <summary>Runs copies of the scripts that choose and start a build. A function stands in for the SDK.</summary>
public sealed class FirstBuildTests : IDisposable
{
    private const string OneGiB = "1073741824";

    private readonly string _folder = Directory.CreateTempSubdirectory("weir-first-build-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("0::/a/b", "a/b/memory.max", "max", 6)]
    [InlineData("0::/a/b", "a/memory.max", OneGiB, 3)]
    [InlineData("0::/a/b", "other/memory.max", OneGiB, 6)]
    [InlineData("0::/", "memory.swap.max", "0", 4)]
    [InlineData("4:memory:/a", "memory/a/memory.stat", "hierarchical_memory_limit 9223372036854771712", 6)]
    [InlineData("4:memory:/a", "memory/a/memory.stat", $"hierarchical_memory_limit {OneGiB}", 3)]
    [InlineData("4:memory:/docker/a", "memory/memory.stat", $"hierarchical_memsw_limit {OneGiB}", 1)]
    public async Task Memory_and_swap_count_within_the_limits_of_the_control_group(
        string group, string file, string limit, int expectedGiB)
    {
        Write("proc/meminfo", "MemTotal: 4194304 kB\nMemFree: 1024 kB\nSwapTotal: 2097152 kB");
        Write("proc/self/cgroup", group);
        Write($"sys/fs/cgroup/{file}", limit);
        Write("memory.sh", Read("package/memory.sh"));

        Assert.Equal($"{expectedGiB * 1024}\n", await RunAsync("bash memory.sh ."));
    }

    [Theory]
    [InlineData(2048, "", "", "IMAGE_KIND=quick", false)]
    [InlineData(2048, "off", "--native", "PublishAot=true", true)]
    [InlineData(3072, "", "", "IMAGE_KIND=quick", false)]
    [InlineData(4800, "", "", "PublishAot=true", true)]
    [InlineData(2048, "", "--quick", "--self-contained", true)]
    [InlineData(2048, "", "--portable", "PublishReadyToRun=true", true)]
    [InlineData(8192, "", "--qiuck", "qiuck", false)]
    public async Task Only_the_native_build_needs_much_memory(
        int memory, string check, string kind, string expected, bool starts)
    {
        Write("deploy/package/publish.sh", Read("package/publish.sh"));

        var output = await RunAsync($$"""
            echo 'echo {{memory}}' > deploy/package/memory.sh && chmod +x deploy/package/memory.sh
            dotnet() { echo "dotnet $*"; }; dpkg() { echo amd64; }; tar() { :; }; strip() { :; }
            export -f dotnet dpkg tar strip
            MEMORY_CHECK={{check}} bash deploy/package/publish.sh out {{kind}} 2>&1 || echo FAILED
            """);

        Assert.Contains(expected, output, StringComparison.Ordinal);
        Assert.Equal(starts, output.Contains("dotnet publish", StringComparison.Ordinal));
        Assert.Equal(!starts, output.Contains("FAILED", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(null, "IMAGE_KIND=quick\n")]
    [InlineData("WEIR_TOKEN=old", "")]
    [InlineData("IMAGE_KIND=native", "IMAGE_KIND=native\n")]
    public async Task Only_a_new_installation_gets_the_quick_image(string? settings, string expected)
    {
        var script = Read("compose/standalone/init.sh");
        Write("init.sh", script.Replace("/var/run/docker.sock", ".", StringComparison.Ordinal));
        if (settings is not null) Write(".env", settings);

        Assert.Equal(expected, await RunAsync("(sh init.sh && sh init.sh) > /dev/null; grep IMAGE_KIND .env"));
    }

    private static string Read(string name) => File.ReadAllText($"{Repository.Root}/deploy/{name}");

    private void Write(string name, string text)
    {
        var path = Path.Combine(_folder, name);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, text + "\n");
    }

    private async Task<string> RunAsync(string script)
    {
        using var shell = Process.Start(new ProcessStartInfo("bash", ["-c", script])
        {
            WorkingDirectory = _folder,
            RedirectStandardOutput = true,
        })!;
        var output = await shell.StandardOutput.ReadToEndAsync().WaitAsync(Signals.Patience);
        await shell.WaitForExitAsync();
        return output;
    }
}

using System.Diagnostics;
using Weir.EndToEnd.Tests.Support;
using Weir.Support;

namespace Weir.EndToEnd.Tests.Docker.Engines;

/// <summary>A real engine, started by <c>tests/isolated-engine.sh</c>.</summary>
public abstract class IsolatedEngine(string kind, Need need) : IScenarioEngine, IAsyncLifetime
{
    private const string Name = "subject";

    private const string Obey = "cd /orders; until [ -e exit ]; do "
        + "if [ -e text ]; then cat text; rm text; fi; usleep 50000; done; rm exit";

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(9);

    private readonly string _folder = $"/tmp/weir-{kind}-{Environment.ProcessId}"; // short, because it has sockets

    public string Host => $"unix://{_folder}/api.sock";

    private string Orders => $"{_folder}/orders";

    /// <summary>Runs a script of the repository, which has to succeed.</summary>
    public static async Task<string> RunScriptAsync(string script, params string[] arguments)
    {
        using var process = Process.Start(new ProcessStartInfo(Path.Combine(Repository.Root, script), arguments)
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!;
        var texts = await Task.WhenAll(process.StandardOutput.ReadToEndAsync(), process.StandardError.ReadToEndAsync())
            .WaitAsync(Patience);
        await process.WaitForExitAsync();
        Assert.True(process.ExitCode == 0, $"{script} {string.Join(' ', arguments)}: {texts[1]}{texts[0]}");
        return texts[0].Trim();
    }

    public Task InitializeAsync() => NeedsAttribute.Has(need) ? ControlAsync("start") : Task.CompletedTask;

    public Task DisposeAsync() => NeedsAttribute.Has(need) ? ControlAsync("stop") : Task.CompletedTask;

    public Task<string> CommandAsync(params string[] arguments) => ControlAsync(["cli", .. arguments]);

    public Task StartAsync(string name, string script, params string[] flags) => CommandAsync(
    [
        "run", "-d", "--network=none", "--stop-timeout=1", $"--cgroup-parent=/{Path.GetFileName(_folder)}",
        $"--name={name}", .. flags, "box", "sh", "-c", script,
    ]);

    public Task RunAsync(ContainerOptions options)
    {
        foreach (var left in Directory.CreateDirectory(Orders).GetFiles()) left.Delete();
        List<string> flags = ["-v", $"{Orders}:/orders"];
        if (options.IsTerminal) flags.Add("-t");
        if (options.RemovesItself) flags.Add("--rm");
        // Podman keeps only one file.
        if (options.FileBytes > 0 && kind != "podman")
            flags.AddRange($"--log-opt=max-size={options.FileBytes}", "--log-opt=max-file=50");
        if (options.Compresses && kind != "podman") flags.Add("--log-driver=local");
        return StartAsync(Name, Obey, [.. flags]);
    }

    public Task WriteAsync(string text) => OrderAsync("text", text);

    public async Task ExitAsync()
    {
        await OrderAsync("exit", "");
        await Eventually.SeeAsync("the exit", () => CommandAsync("ps", "-q"), running => running.Length == 0);
    }

    public Task StartAgainAsync() => CommandAsync("start", Name);

    public async Task RemoveAsync()
    {
        // A container that removes itself makes the command fail.
        await Eventually.SeeAsync("the removal", async () =>
        {
            var ids = (await CommandAsync("ps", "-aq")).Split('\n', StringSplitOptions.RemoveEmptyEntries);
            if (ids.Length > 0) await Record.ExceptionAsync(() => CommandAsync(["rm", "-f", .. ids]));
            return ids.Length;
        }, left => left == 0);
    }

    public async Task TruncateAsync() => await File.WriteAllTextAsync(await FindLogAsync(), "");

    public async Task DamageAsync() => await File.AppendAllTextAsync(await FindLogAsync(), new string('\0', 300));

    private Task<string> FindLogAsync() =>
        CommandAsync("inspect", "-f", kind == "podman" ? "{{.HostConfig.LogConfig.Path}}" : "{{.LogPath}}", Name);

    private Task<string> ControlAsync(params string[] arguments) =>
        RunScriptAsync("tests/isolated-engine.sh", [kind, _folder, .. arguments]);

    private async Task OrderAsync(string order, string text)
    {
        var path = $"{Orders}/{order}";
        await File.WriteAllTextAsync(path + ".part", text);
        File.Move(path + ".part", path);
        await Eventually.SeeAsync($"the container's {order}", () => Task.FromResult(File.Exists(path)), left => !left);
    }
}

public sealed class Docker20Engine() : IsolatedEngine("docker", Need.Docker);

public sealed class Docker26Engine() : IsolatedEngine("docker-26", Need.Docker26);

public sealed class PodmanEngine() : IsolatedEngine("podman", Need.Podman);

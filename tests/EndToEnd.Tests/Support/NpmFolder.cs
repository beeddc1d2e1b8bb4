using System.Diagnostics;
using Weir.Support;

namespace Weir.EndToEnd.Tests.Support;

/// <summary>A folder of the tests with scripts, and the packages of its lock file.</summary>
internal static class NpmFolder
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(3);

    /// <summary>Copies it beside the tests, and installs the packages there when the lock file has changed.</summary>
    /// <returns>The copy.</returns>
    public static async Task<string> InstallAsync(string area, string name)
    {
        var source = Path.Combine(Repository.Root, "tests", "EndToEnd.Tests", area, name);
        var folder = Directory.CreateDirectory(Path.Combine(AppContext.BaseDirectory, name)).FullName;
        foreach (var file in Directory.GetFiles(source))
            File.Copy(file, Path.Combine(folder, Path.GetFileName(file)), overwrite: true);
        var wanted = await File.ReadAllTextAsync(Path.Combine(folder, "package-lock.json"));
        var installed = Path.Combine(folder, "node_modules", "installed.json");
        if (File.Exists(installed) && await File.ReadAllTextAsync(installed) == wanted) return folder;
        await RunAsync("npm", folder, "ci", "--ignore-scripts", "--no-audit", "--no-fund");
        await File.WriteAllTextAsync(installed, wanted);
        return folder;
    }

    /// <returns>What it prints.</returns>
    public static async Task<string> RunAsync(string program, string folder, params string[] arguments)
    {
        using var process = Process.Start(new ProcessStartInfo(program, arguments)
        {
            WorkingDirectory = folder, RedirectStandardOutput = true, RedirectStandardError = true,
        })!;
        var (output, errors) = (process.StandardOutput.ReadToEndAsync(), process.StandardError.ReadToEndAsync());
        await process.WaitForExitAsync().WaitAsync(Patience);
        Assert.True(process.ExitCode == 0, $"{program} failed:\n{await output}\n{await errors}");
        return (await output).Trim();
    }
}

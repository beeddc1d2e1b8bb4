using System.Text.Json.Nodes;
using Weir.Support;

namespace Weir.Node.Tests.Tidiness;

/// <summary>Packages and images hold the output of a build, so that output must carry all licence notices.</summary>
public sealed class NoticesTests
{
    [Fact]
    public void The_notices_are_up_to_date()
    {
        var path = Path.Combine(Repository.Root, "src", "Node", ThirdPartyNotices.FileName);
        var generated = ThirdPartyNotices.Generate();
        if (Environment.GetEnvironmentVariable("WEIR_WRITE_NOTICES") == "1") File.WriteAllText(path, generated);

        Assert.True(generated == File.ReadAllText(path), $"{path} is outdated: run this with WEIR_WRITE_NOTICES=1");
    }

    [Fact]
    public void Every_package_that_the_binary_loads_has_a_notice_beside_it()
    {
        var libraries = JsonNode.Parse(ReadOutput("weir.deps.json"))!["targets"]!.AsObject().Last().Value!.AsObject();
        var packages = libraries
            .Where(library => (library.Value!["runtime"] ?? library.Value["runtimeTargets"]) is not null)
            .Select(library => library.Key.Split('/')[0])
            .Where(name => !name.StartsWith("weir", StringComparison.OrdinalIgnoreCase)).ToList();

        Assert.Contains("Akka", packages);
        Assert.Empty(packages.Except(ReadOutput(ThirdPartyNotices.FileName).Split('\n')));
    }

    [Fact]
    public void Every_native_library_has_a_notice_beside_the_binary()
    {
        var notices = ReadOutput(ThirdPartyNotices.FileName) + ReadOutput("librdkafka.LICENSES.txt");
        // Those of .NET are in its own notices, for which NativeBuildTests looks.
        var libraries = ReadList("deploy/package/native-libraries.txt")
            .Where(line => !line.Contains("libSystem.", StringComparison.Ordinal)).Select(line => line.Split(' ')[0]);

        Assert.All(libraries, name => Assert.Contains(name, notices, StringComparison.OrdinalIgnoreCase));
    }

    /// <summary>Vendored scripts are recognized by their minified lines.</summary>
    [Fact]
    public void Every_vendored_script_and_every_compatible_exporter_is_credited()
    {
        var page = Path.Combine(Repository.Root, "src/Node/Operate/Page/wwwroot");
        var scripts = Directory.GetFiles(page, "*", SearchOption.AllDirectories)
            .Where(file => File.ReadLines(file).Any(line => line.Length > 2000)).ToList();
        var exporters = Directory.GetDirectories(Path.Combine(Repository.Root, "src/Node/Collect/Metrics/Exporters"));
        var paths = scripts.Concat(exporters).Select(path => Path.GetRelativePath(Repository.Root, path));
        var notices = ReadOutput(ThirdPartyNotices.FileName);

        Assert.NotEmpty(scripts);
        Assert.All(paths, path => Assert.Contains(path, notices, StringComparison.Ordinal));
    }

    private static string ReadOutput(string file) => File.ReadAllText(Path.Combine(AppContext.BaseDirectory, file));

    private static IEnumerable<string> ReadList(string path) =>
        File.ReadLines(Path.Combine(Repository.Root, path)).Where(line => !line.StartsWith('#'));
}

using System.Diagnostics;
using System.Text;
using System.Text.RegularExpressions;
using Weir.EndToEnd.Tests.Support;
using Weir.Node.Operate.Configuration;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Loading;
using Weir.Routing.Configuration.Values;
using Weir.Support;

namespace Weir.EndToEnd.Tests.Commands;

/// <summary>The native build leaves out what no code uses, and options are reached by reflection.</summary>
public sealed class NativeBuildTests : IDisposable
{
    /// <summary>The tables take 30.93 MB, and this is 4 % more. A rise beyond it needs its reason here.</summary>
    private const long TableBytesMax = 32_170_000;

    private readonly string _file = Path.Combine(Directory.CreateTempSubdirectory("weir-native-").FullName, "a.alloy");

    public void Dispose() => Directory.Delete(Path.GetDirectoryName(_file)!, recursive: true);

    [Theory]
    [Needs(Need.NativeBuild)]
    [InlineData("THIRD-PARTY-NOTICES.txt")]
    [InlineData("Microsoft.NETCore.App.NOTICES.txt")]
    [InlineData("Microsoft.AspNetCore.App.NOTICES.txt")]
    public void Its_licence_notices_are_beside_it(string file) =>
        Assert.Contains("Copyright", File.ReadAllText(Path.Combine(Path.GetDirectoryName(WeirProcess.Binary)!, file)));

    [Theory]
    [Needs(Need.NativeBuild)]
    [InlineData("null")] // makes the empty list, map or value of each type
    [InlineData("\"x\"")] // finds parsers, and lists the words of enums
    [InlineData("[\"1s\"]")]
    public async Task It_says_of_every_argument_and_export_what_the_ordinary_build_says(string value)
    {
        var catalog = ComponentCatalog.Scan(typeof(Binder).Assembly, typeof(ConfigurationReader).Assembly);
        var text = new StringBuilder();
        // An import would be loaded first, and end the check.
        foreach (var name in catalog.Names.Where(name => !name.StartsWith("import.", StringComparison.Ordinal)))
        {
            Assert.True(catalog.TryFind(name, out var block));
            Write(text, block.NeedsLabel ? $"{name} \"a\"" : name, [block.Options], value);
            if (block is not { NeedsLabel: true, Exports: { } exports }) continue;
            // The error says of what type it is.
            foreach (var (export, _) in ExportsSchema.Of(exports).Properties)
                text.Append($"loki.relabel \"r{text.Length}\" {{\nforward_to = {name}.a.{export}\n}}\n");
        }

        await File.WriteAllTextAsync(_file, text.ToString());
        string[] arguments = ["validate", "--stability.level=experimental", _file];

        var native = await WeirCommand.RunAsync(arguments);

        var start = new ProcessStartInfo(Path.Combine(AppContext.BaseDirectory, "weir"), arguments);
        start.RedirectStandardError = true;
        using var ordinary = Process.Start(start)!;
        var expected = await ordinary.StandardError.ReadToEndAsync();
        Assert.True(Regex.Count(expected, ": (error|warning)") > 300, expected);
        Assert.Equal(expected, native.Errors);
    }

    [Fact]
    [Needs(Need.NativeBuild)]
    public async Task It_is_position_independent_and_has_full_RELRO()
    {
        var headers = await ReadElfAsync();

        Assert.Matches("Type: +DYN", headers);
        Assert.Contains("GNU_RELRO", headers);
        Assert.Contains("BIND_NOW", headers);
        Assert.DoesNotContain("TEXTREL", headers);
    }

    /// <summary>Every node has these tables in private memory. Decision 0057 says how to find what grew.</summary>
    [Fact]
    [Needs(Need.NativeBuild)]
    public async Task Its_type_tables_stay_within_their_budget()
    {
        var section = Regex.Match(await ReadElfAsync(), @"\.hydrated +NOBITS +\w+ \w+ (\w+)");

        Assert.InRange(Convert.ToInt64(section.Groups[1].Value, 16), 1, TableBytesMax);
    }

    private static async Task<string> ReadElfAsync()
    {
        // readelf comes with the linker that the native build needs.
        var start = new ProcessStartInfo("readelf", ["--headers", "--dynamic", "--wide", WeirProcess.Binary]);
        (start.RedirectStandardOutput, start.Environment["LC_ALL"]) = (true, "C");
        using var readelf = Process.Start(start)!;
        return await readelf.StandardOutput.ReadToEndAsync();
    }

    /// <param name="records">That of the block, after those around it.</param>
    private static void Write(StringBuilder text, string header, Type[] records, string value)
    {
        var schema = RecordSchema.Of(records[^1]);
        text.Append(header).Append(schema.Label is null ? " {\n" : " \"a\" {\n");
        foreach (var name in schema.Arguments.Keys) text.Append(name).Append(" = ").Append(value).Append('\n');
        var blocks = schema.Blocks.Values.Select(slot => (slot.Name, ValueTypes.ListElement(slot.Type) ?? slot.Type))
            .Concat(schema.Members.Select(member => (member.Key, member.Value)));
        foreach (var (name, record) in blocks)
            if (!records.Contains(record)) Write(text, name, [.. records, record], value);
        text.Append("}\n");
    }
}

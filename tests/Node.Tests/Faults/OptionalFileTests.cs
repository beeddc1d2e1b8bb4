namespace Weir.Node.Tests.Faults;

[Trait("Kind", "Slow")]
public sealed class OptionalFileTests : InputTrial
{
    [Fact]
    public async Task A_pattern_without_a_file_is_a_problem_unless_it_is_optional()
    {
        var source = $$"""
            loki.source.file "s" {
              targets = local.file_match.m.targets
              {{Forward}}
            }
            {{Pipeline()}}
            """;
        await StartAsync($$"""
            local.file_match "m" { path_targets = [{__path__ = "{{Folder}}/*.log", job = "j"}] }
            {{source}}
            """);
        await ExpectProblemsAsync("file.no_match");

        await ReloadAsync($$"""
            local.file_match "m" {
              path_targets = [{__path__ = "{{Folder}}/*.log", job = "j"}]
              optional     = true
            }
            {{source}}
            """);

        await ExpectHealthyAsync();
        await File.WriteAllTextAsync($"{Folder}/a.log", "from the file\n");
        await ExpectLineAsync("from the file");
    }
}

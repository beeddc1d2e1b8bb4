namespace Weir.Routing.Tests.Configuration.Promtail;

public sealed class HeaderConversionTests
{
    private const string Job = "scrape_configs: [{job_name: j, journal: {}}]\n";

    [Theory]
    [InlineData("{secrets: [b], values: [a], files: []}", false)]
    [InlineData("[a, b]", false)]
    [InlineData("{values: [a], file: [/run/b]}", true)]
    public void A_header_keeps_all_its_values_or_is_rejected(string header, bool isRejected)
    {
        var (result, found) = Converting.File(
            $"{Job}client:\n  url: http://loki/loki/api/v1/push\n  http_headers:\n    X-Id: {header}\n");

        Assert.Equal(isRejected, found.HasErrors);
        if (!isRejected) Assert.Contains("""X-Id" = ["a", "b"]""", result!.AlloyText, StringComparison.Ordinal);
    }

    [Fact]
    public void The_files_of_a_header_and_of_a_username_are_kept()
    {
        var (result, found) = Converting.File(Job + "client: {url: http://loki/loki/api/v1/push, "
            + "http_headers: {X-Id: {values: [a], files: [/run/b]}}, basic_auth: {username_file: /run/u}}");

        Assert.False(found.HasErrors);
        Assert.Matches("""(?s)"X-Id" = \["a"\].*http_header_files.*"X-Id" = \["/run/b"\]""", result!.AlloyText);
        Assert.Contains("username_file = \"/run/u\"", result.AlloyText, StringComparison.Ordinal);
    }

    [Fact]
    public void A_token_that_a_typo_makes_part_of_its_key_is_not_quoted()
    {
        var problems = Converting.Problems(Job + "client: {url: http://loki/loki/api/v1/push, bearer_token:hunter2}");

        Assert.DoesNotContain("hunter2", Assert.Single(problems), StringComparison.Ordinal);
    }
}

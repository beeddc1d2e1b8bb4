using System.Diagnostics;
using Weir.Node.Collect.Sources.Files;
using Weir.Node.Collect.Sources.Files.Globbing;
using Weir.Node.OperatingSystem.Linux;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Sources.Files;

public sealed class GlobTests
{
    [Theory]
    [InlineData("/a/b.log", "/a/b.log", true)]
    [InlineData("/a/b.log", "/a/b_log", false)]
    [InlineData("/a/*.log", "/a/b.log", true)]
    [InlineData("/a/*.log", "/a/.log", true)]
    [InlineData("/a/*.log", "/a/.hidden.log", true)]
    [InlineData("/a/*.log", "/a/b/c.log", false)]
    [InlineData("/a/*", "/a/b", true)]
    [InlineData("/a/*", "/a", false)]
    [InlineData("/a/*/c", "/a/b/c", true)]
    [InlineData("/a/*/c", "/a/c", false)]
    [InlineData("/a/b*d*f", "/a/bcdef", true)]
    [InlineData("/a/b*d*f", "/a/bddff", true)]
    [InlineData("/a/b*d*f", "/a/bcdeg", false)]
    [InlineData("/a/?.log", "/a/b.log", true)]
    [InlineData("/a/?.log", "/a/bb.log", false)]
    [InlineData("/a/?.log", "/a/é.log", true)]
    [InlineData("/a/?.log", "/a/😀.log", true)]
    [InlineData("/a/[bc].log", "/a/c.log", true)]
    [InlineData("/a/[bc].log", "/a/d.log", false)]
    [InlineData("/a/[a-c].log", "/a/b.log", true)]
    [InlineData("/a/[^a-c].log", "/a/b.log", false)]
    [InlineData("/a/[!a-c].log", "/a/d.log", true)]
    [InlineData("/a/[a-].log", "/a/-.log", true)]
    [InlineData("/a/[\\]].log", "/a/].log", true)]
    [InlineData("/a/\\*.log", "/a/*.log", true)]
    [InlineData("/a/\\*.log", "/a/b.log", false)]
    [InlineData("/a/\\b.log", "/a/b.log", true)]
    [InlineData("/a/[a-c-].log", "/a/-.log", true)]
    [InlineData("/a/[-x].log", "/a/-.log", true)]
    [InlineData("/a/[!-x].log", "/a/-.log", false)]
    [InlineData("/a/[z-a].log", "/a/z.log", true)]
    [InlineData("/a/[z-a].log", "/a/m.log", false)]
    [InlineData("/a/[\\--0].log", "/a/..log", true)]
    [InlineData("/a/[x\\]y].log", "/a/].log", true)]
    [InlineData("/a/[*?{].log", "/a/{.log", true)]
    [InlineData("/a/x[^.]y", "/a/xéy", true)]
    [InlineData("/a/{b,c}.log", "/a/c.log", true)]
    [InlineData("/a/{b,c}.log", "/a/d.log", false)]
    [InlineData("/a/{b,c/d}.log", "/a/c/d.log", true)]
    [InlineData("/a/{b,{c,d}e}.log", "/a/de.log", true)]
    [InlineData("/a/{b,}.log", "/a/.log", true)]
    [InlineData("/a/{b,[c,]}.log", "/a/,.log", true)]
    [InlineData("/a/{,b}.log", "/a/.log", true)]
    [InlineData("/a/{b}.log", "/a/b.log", true)]
    [InlineData("/a/{}.log", "/a/.log", true)]
    [InlineData("/a/{[x]\\},b}.log", "/a/x}.log", true)]
    [InlineData("/a/{b\\,c,d}.log", "/a/b,c.log", true)]
    [InlineData("/a/b,c.log", "/a/b,c.log", true)]
    [InlineData("/a/{b,{c,d}/{e,f*}}.log", "/a/d/fg.log", true)]
    [InlineData("/a}/*,}", "/a}/b,}", true)]
    [InlineData("/a/\\{b}.log", "/a/{b}.log", true)]
    [InlineData("/**", "/a/b/c", true)]
    [InlineData("/a/**", "/a/b/c", true)]
    [InlineData("/a/**", "/a", true)]
    [InlineData("/a/**/*.log", "/a/b.log", true)]
    [InlineData("/a/**/*.log", "/a/b/c/d.log", true)]
    [InlineData("/a/**/*.log", "/b/c.log", false)]
    [InlineData("/a/**/c/**/d", "/a/b/c/x/y/d", true)]
    [InlineData("/a/**/c/**/d", "/a/c/d", true)]
    [InlineData("/a/**/c/**/d", "/a/b/d", false)]
    [InlineData("/a/b**c", "/a/bxxc", true)]
    [InlineData("/a/b**c", "/a/b/c", false)]
    [InlineData("/a/**.log", "/a/b.log", true)]
    [InlineData("/a/**.log", "/a/b/c.log", false)]
    [InlineData("/a/b**/c", "/a/bx/c", true)]
    [InlineData("/a/b**/c", "/a/bx/y/c", false)]
    [InlineData("/a/**/", "/a/b/c", true)]
    [InlineData("/a/**/**/c", "/a/c", true)]
    [InlineData("/a/{**,x}/c", "/a/b/d/c", true)]
    [InlineData("/a/\\**/c", "/a/*x/c", true)]
    [InlineData("/a/\\**/c", "/a/b/c", false)]
    [InlineData("/a/./b.log", "/a/b.log", true)]
    [InlineData("/a//b.log", "/a/b.log", true)]
    [InlineData("/a/x/../*.log", "/a/b.log", true)]
    [InlineData("/../a/b.log", "/a/b.log", true)]
    [InlineData("/var/log/{app,web}/**/*.{log,txt}", "/var/log/web/x/y.txt", true)]
    public void A_glob_matches(string pattern, string path, bool expected) =>
        Assert.Equal(expected, GlobPattern.Parse(pattern).Matches(path));

    [Theory]
    [InlineData("/a/[b", "missing closing ]")]
    [InlineData("/a/{b,c", "missing closing }")]
    [InlineData("/a/b\\", "trailing backslash")]
    [InlineData("/a/[]b].log", "empty character class")]
    [InlineData("/a/[!]", "empty character class")]
    public void A_wrong_glob_says_what_is_wrong(string pattern, string reason)
    {
        var wrong = Assert.Throws<GlobException>(() => GlobPattern.Parse(pattern));

        Assert.Contains(reason, wrong.Message);
    }

    [Theory]
    [InlineData("log/*.log", "log/a.log", true)]
    [InlineData("./log/*.log", "log/a.log", true)]
    [InlineData("a.log", "a.log", true)]
    [InlineData("{log,tmp}/*", "tmp/a.log", true)]
    [InlineData("log/../a.log", "a.log", true)]
    [InlineData("**/*.log", "a/b/c.log", true)]
    [InlineData("**/*.log", "../c.log", false)]
    [InlineData("../*.log", "../c.log", true)]
    public void A_glob_without_a_leading_slash_is_taken_from_the_working_directory(
        string pattern, string path, bool expected) =>
        Assert.Equal(expected, GlobPattern.Parse(pattern).Matches($"{Environment.CurrentDirectory}/{path}"));

    [Theory]
    [InlineData("/var/log/*.gz", "/var/log/a.gz", true)]
    [InlineData("**/*.gz", "/var/log/a.gz", true)]
    [InlineData("/var/log/**", "/var/log/app/a.log", true)]
    [InlineData("*.gz", "/var/log/a.gz", false)]
    [InlineData("**.gz", "/var/log/a.gz", false)]
    public void An_exclusion_that_begins_with_any_folder_holds_everywhere(string pattern, string path, bool expected) =>
        Assert.Equal(expected, GlobPattern.ParseExclusion(pattern).Matches(path));

    [Theory]
    [InlineData("/a/./x.log", "/a/x.log")]
    [InlineData("//a///x.log", "/a/x.log")]
    [InlineData("/a/b/../x.log", "/a/x.log")]
    [InlineData("/../x.log", "/x.log")]
    [InlineData("/a/x.log/", "/a/x.log")]
    [InlineData("/a/.x/..y", "/a/.x/..y")]
    public void A_path_is_cleaned_as_Go_cleans_it(string path, string expected) =>
        Assert.Equal(expected, AbsolutePath.Of(path));

    [Fact]
    public void Braces_stand_for_a_bounded_number_of_patterns() =>
        Assert.Throws<GlobException>(() => GlobPattern.Parse("/" + string.Concat(Enumerable.Repeat("{a,b}", 20))));

    [Fact]
    public void Random_patterns_end_in_a_match_or_an_error()
    {
        Fuzz.Run(2000, random =>
        {
            var pattern = "/" + new string(random.GetItems("ab*?[]{},-^\\/".AsSpan(), random.Next(24)));
            try
            {
                GlobPattern.Parse(pattern).Matches("/" + new string(random.GetItems("ab-/".AsSpan(), random.Next(40))));
            }
            catch (GlobException)
            {
                // Most of them are wrong.
            }
        });
    }

    [Theory]
    [InlineData("*.log", "a.log,.h.log")]
    [InlineData("**", "a.log,.h.log,c.gz,d/b.log,d/.x/e.log,l/b.log,l/.x/e.log,a.lnk")]
    [InlineData("**/*.log", "a.log,.h.log,d/b.log,d/.x/e.log,l/b.log,l/.x/e.log")]
    [InlineData("**.log", "a.log,.h.log")]
    [InlineData("l/**/*.log", "l/b.log,l/.x/e.log")]
    [InlineData("d/**/e.log", "d/.x/e.log")]
    [InlineData("{a,d/b,none/x}.log", "a.log,d/b.log")]
    [InlineData("a.{log,lnk}", "a.log,a.lnk")]
    [InlineData("[!.]*.log", "a.log")]
    [InlineData("?.log", "a.log")]
    [InlineData("d", "")]
    [InlineData("a.log/**", "")]
    [InlineData("gone.lnk", "")]
    public void The_walker_finds_what_doublestar_finds(string glob, string expected)
    {
        var root = Directory.CreateTempSubdirectory("weir-glob-").FullName;
        Directory.CreateDirectory($"{root}/d/.x");
        foreach (var name in (string[])["a.log", ".h.log", "c.gz", "d/b.log", "d/.x/e.log"])
            File.WriteAllText($"{root}/{name}", "");
        Directory.CreateSymbolicLink($"{root}/l", $"{root}/d");
        File.CreateSymbolicLink($"{root}/a.lnk", "a.log");
        File.CreateSymbolicLink($"{root}/gone.lnk", "gone");

        var (files, _) = GlobWalker.Find(GlobPattern.Parse($"{root}/{glob}"));

        Assert.Equal(
            expected.Split(',', StringSplitOptions.RemoveEmptyEntries).Select(name => $"{root}/{name}").Order(
                StringComparer.Ordinal), files);
        Directory.Delete(root, recursive: true);
    }

    [Fact]
    public void The_walker_follows_links_once_and_finds_files_only()
    {
        var root = Directory.CreateTempSubdirectory("weir-glob-").FullName;
        Directory.CreateDirectory($"{root}/a/b");
        File.WriteAllText($"{root}/a/one.log", "");
        File.WriteAllText($"{root}/a/b/two.log", "");
        Directory.CreateDirectory($"{root}/a/folder.log");
        Directory.CreateSymbolicLink($"{root}/a/b/loop", $"{root}/a");
        File.CreateSymbolicLink($"{root}/a/link.log", $"{root}/a/b/two.log");

        var (files, walk) = GlobWalker.Find(GlobPattern.Parse($"{root}/**/*.log"));

        Assert.Equal([$"{root}/a/b/two.log", $"{root}/a/link.log", $"{root}/a/one.log"], files);
        Assert.Contains($"{root}/a/b", walk.Folders);
        Directory.Delete(root, recursive: true);
    }

    [Theory]
    [InlineData("caf\\351.log", null, true)]
    [InlineData("m\\374ller/a.log", null, true)]
    [InlineData("caf\\351.log", "**/caf*", false)]
    [InlineData("caf\\351.txt", null, false)]
    [InlineData("caf\\357\\277\\275.log", null, false)] // U+FFFD itself
    [Provokes("file.name_invalid")]
    public void A_matching_name_that_is_not_UTF8_is_reported(string name, string? exclusion, bool isReported)
    {
        var root = Directory.CreateTempSubdirectory("weir-glob-").FullName;
        Run($"install -D /dev/null \"{root}/$(printf '{name}')\"");
        var excluded = exclusion is null ? null : GlobPattern.Parse($"{root}/{exclusion}");

        var (_, walk) = GlobWalker.Find(GlobPattern.Parse($"{root}/**/*.log"), excluded);

        Assert.Equal(isReported ? ["file.name_invalid"] : [], walk.Unreadable.Values.Select(fault => fault.Code));
        Run($"rm -r '{root}'");

        static void Run(string script)
        {
            using var shell = Process.Start("sh", ["-c", script]);
            shell.WaitForExit();
        }
    }

    [Theory]
    [InlineData("ROOT/private/**", "a.log", false)]
    [InlineData("**/priv*/**", "a.log", false)]
    [InlineData("ROOT/{a.log,private/**}", "", false)]
    [InlineData("ROOT/private/*", "a.log,private/d/c.log", true)]
    [InlineData("ROOT/private/d/**", "a.log,private/b.log", true)]
    [InlineData("ROOT/private", "a.log,private/b.log,private/d/c.log", true)]
    public void A_folder_is_not_entered_when_all_in_it_is_left_out(string exclusion, string expected, bool isEntered)
    {
        var root = Directory.CreateTempSubdirectory("weir-glob-").FullName;
        Directory.CreateDirectory($"{root}/private/d");
        foreach (var name in (string[])["a.log", "private/b.log", "private/d/c.log"])
            File.WriteAllText($"{root}/{name}", "");
        var target = new Dictionary<string, string>
        {
            ["__path__"] = $"{root}/**/*.log",
            ["__path_exclude__"] = exclusion.Replace("ROOT", root, StringComparison.Ordinal),
        };

        var matches = FileMatcher.Match([target], youngerThan: 0);

        Assert.Equal(expected, string.Join(',', matches.Targets.Select(one => one["__path__"][(root.Length + 1)..])));
        Assert.Equal(isEntered, GlobQuery.Of(target).Find(0, new()).Folders.Contains($"{root}/private"));
        Directory.Delete(root, recursive: true);
    }
}

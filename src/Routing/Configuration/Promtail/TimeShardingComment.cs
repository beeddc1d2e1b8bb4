using System.Text.RegularExpressions;
using Weir.Routing.Configuration.Diagnostics;

namespace Weir.Routing.Configuration.Promtail;

/// <summary>Reads the comment that sets <c>time_sharding</c> for all clients. It is a comment because Promtail rejects
/// unknown fields, and must still accept the file after <c>weir giveback</c>.</summary>
internal static partial class TimeShardingComment
{
    public const string Hint = "write the comment line \"# weir: time_sharding: false\", which Promtail ignores";

    public static bool IsOff(SourceFile file, DiagnosticBag diagnostics)
    {
        var comment = Comment().Match(file.Text);
        if (!comment.Success) return false;
        var isSet = ScalarReader.Flag(comment.Groups[1].Value);
        if (isSet is null)
            diagnostics.Warning(new(file, comment.Index, comment.Length), "this comment has no effect", Hint);
        return isSet == false;
    }

    [GeneratedRegex(@"^[ \t]*# *weir: *time_sharding(?: *: *(\w+))?", RegexOptions.Multiline)]
    private static partial Regex Comment();
}

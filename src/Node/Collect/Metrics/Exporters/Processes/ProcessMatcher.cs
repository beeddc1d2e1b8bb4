using System.Buffers;
using System.Text;
using Weir.Routing.Expressions.Patterns;
using Weir.Routing.Expressions.Templates;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Metrics.Exporters.Processes;

/// <summary>A compiled <c>matcher</c> block.</summary>
internal sealed class ProcessMatcher
{
    private readonly ProcessMatcherOptions _options;
    private readonly GoTemplate _name;
    private readonly List<GoRegex> _patterns = [];

    /// <exception cref="ComponentException">The name template or a pattern is invalid.</exception>
    public ProcessMatcher(ProcessMatcherOptions options)
    {
        _options = options;
        _name = GoTemplate.TryCompile(options.Name, out var name, out var error)
            ? name
            : throw new ComponentException($"matcher: {error}");
        foreach (var pattern in options.CommandLine ?? [])
        {
            _patterns.Add(GoRegex.TryCompile(pattern, out var compiled, out error)
                ? compiled
                : throw new ComponentException($"matcher: {error}"));
        }
    }

    /// <summary>Whether the matcher selects every process, as <c>cmdline = [".+"]</c> does.</summary>
    public bool IsWildcard => _options is { Comm: null, Exe: null }
        && (_options.CommandLine ?? []).All(pattern => pattern.Trim('^', '$', '(', ')') is "" or "." or ".+" or ".*");

    /// <param name="process">The process to match. This method fills its <see cref="ProcessIdentity.Matches"/>.</param>
    /// <param name="group">The name of the process's group, if the process matches.</param>
    public bool TryName(ProcessIdentity process, TemplateSurroundings surroundings, out string group)
    {
        group = "";
        if (!Fits(process)) return false;
        var written = new ArrayBufferWriter<byte>();
        if (!_name.TryExecute(process, surroundings, written, out _)) return false;
        group = Encoding.UTF8.GetString(written.WrittenSpan);
        return true;
    }

    private bool Fits(ProcessIdentity process)
    {
        if (_options.Comm is { } names && !names.Contains(process.Comm)) return false;
        if (_options.Exe is { } programs && !programs.Any(program => IsProgram(process, program))) return false;
        process.Matches.Clear();
        foreach (var pattern in _patterns)
        {
            var bounds = new int[pattern.BoundsEach];
            if (!pattern.TryMatch(process.CommandLine, bounds)) return false;
            for (var group = 1; group < pattern.GroupNames.Count; group++)
            {
                if (pattern.GroupNames[group].Length == 0) continue;
                process.Matches[pattern.GroupNames[group]] = bounds[group * 2] < 0
                    ? ""
                    : Encoding.UTF8.GetString(process.CommandLine.AsSpan()[bounds[group * 2]..bounds[group * 2 + 1]]);
            }
        }

        return true;
    }

    private static bool IsProgram(ProcessIdentity process, string program) =>
        process.HasCommandLine && program == (program.Contains('/') ? process.ExeFull : process.ExeBase);
}

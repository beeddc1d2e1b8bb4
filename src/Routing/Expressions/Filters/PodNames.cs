using System.Text;
using System.Text.RegularExpressions;

namespace Weir.Routing.Expressions.Filters;

/// <summary>Relates pods to workloads by the names that Kubernetes generates, which needs no API and works for pods
/// that are gone. It is pure.</summary>
/// <remarks>A <i>group</i> is a pattern for short-lived pods, such as <c>cart-*</c>, or the name of one long-lived pod,
/// such as <c>db-0</c>. Lines are counted by group, so that rollouts and CronJobs add no counters.</remarks>
internal static partial class PodNames
{
    public const int NameLengthMax = 253;

    private const string AnySuffix = "-*";

    /// <summary>A character of a generated suffix. Kubernetes leaves out vowels, which distinguishes a suffix from a
    /// word such as <c>redis</c>.</summary>
    private const string Letter = "[^-.aeiouy]";

    private const string Random = Letter + "{5}";

    /// <summary>The suffix that Kubernetes generates: five random characters, optionally after the hash of a ReplicaSet
    /// or the time of a CronJob's run; or a long number.</summary>
    private const string Generated = "-(" + Letter + "{6,10}-[^-]{5}|" + Random + "|[0-9]{6,})";

    private const string Ordinal = "-[0-9]{1,4}";

    /// <summary>The random id that schedulers such as Airflow and GitLab Runner append to the names of their
    /// pods.</summary>
    private const string TaskId = "-[a-z0-9]{8}";

    /// <summary>Jenkins adds the number of the build and three random parts. Argo Workflows adds a random part or a
    /// time for the run, the name of the step, and a hash.</summary>
    private const string RunId = "(-[0-9]+)?(-" + Random + "){3}|-(" + Random + "|[0-9]{10})(-.+)?-[0-9]{6,10}";

    private const string AnyTaskId = "-????????";

    /// <summary>Eight-letter words that never count as a task id at the end of a pod name. Former names spare only
    /// these words, and lack any other suffix of this length.</summary>
    private const string Words = "consumer|database|debugger|exporter|frontend|importer|keycloak|launcher|listener"
        + "|migrator|netshoot|operator|postgres|producer|rabbitmq|receiver|registry";

    /// <summary>Kubernetes truncates the prefix of a generated pod name to this length, even within the ReplicaSet
    /// hash, and then adds five random characters.</summary>
    private const int PrefixLengthMax = 58;

    private const int TaskIdLength = 8;
    private const int RandomLength = 5;
    private const int HashLengthMax = 10;

    /// <returns>The pod's own name if no controller seems to have named it.</returns>
    public static string GetWorkload(string pod) => FindTask(pod) ?? pod[..MeasureWorkload(pod)];

    /// <param name="host">The pod's node; "" if that is unknown.</param>
    /// <returns>Null unless the pod's name has a suffix that shows a workload.</returns>
    public static string? FindWorkload(string pod, string host)
    {
        var workload = FindStaticPod(pod, host) ?? GetWorkload(pod);
        return workload.Length < pod.Length ? workload : null;
    }

    /// <summary>Whether a person seems to have named the pod. A name with an id may be new for each run.</summary>
    public static bool IsLasting(string pod) => pod.Length > 0 && NameSegments.AreAllWords(pod);

    /// <summary>Returns the name of a static pod without the node name that the kubelet appends, or null for any other
    /// pod.</summary>
    public static string? FindStaticPod(string pod, string host)
    {
        var ofNode = $"-{host}";
        var isStatic = pod.Length > ofNode.Length && pod.EndsWith(ofNode, StringComparison.Ordinal);
        return isStatic ? pod[..^ofNode.Length] : null;
    }

    /// <summary>Returns the workload by the former rules, which stored names follow. One did not recognize task ids,
    /// and the other mistook some words for them.</summary>
    public static string GetFormerWorkload(string pod) => pod[..MeasureFormerWorkload(pod)];

    /// <returns>The name without its last word, if the former rule mistook that word for an id; otherwise
    /// null.</returns>
    public static string? FindFormerTask(string pod) => FindLastWord(pod) is { } start ? pod[..start] : null;

    /// <summary>Whether <paramref name="name"/> is a former name of the service of a long-lived pod: the pod's whole
    /// name, or that name without the last word that the former rule mistook for an id.</summary>
    /// <param name="group">From <see cref="GetGroup"/>. For a long-lived pod, it is the pod's name.</param>
    public static bool IsFormerName(string name, string group) =>
        group.StartsWith(name, StringComparison.Ordinal) && (group == name || FindFormerTask(group) == name);

    /// <summary>Whether <paramref name="name"/> names one run of a task, for which a scheduler such as Airflow or
    /// Jenkins starts a new pod each time. Filters and silences can still name single runs.</summary>
    /// <param name="group">The pattern for the names of the task's pods, from <see cref="GetGroup"/>.</param>
    public static bool IsRunOf(string name, string group)
    {
        if (!IsOfTask(group)) return false;
        var task = GetWorkloadOfGroup(group);
        if (!name.StartsWith($"{task}-", StringComparison.Ordinal)) return false;
        // Try the name with a dummy suffix too, because a former name can lack the last random part of a Jenkins pod's
        // name, and the hash of an Argo pod's name.
        string[] pods = [name, $"{name}-bbbbb", $"{name}-1234567890"];
        return pods.Any(pod => FindTask(pod) == task);
    }

    /// <returns>The name without its id, if a scheduler seems to have named the pod; otherwise null.</returns>
    public static string? FindTask(string pod) => FindTaskId(pod) is { } start ? pod[..start] : null;

    /// <summary>Returns the workload of a pod whose name is given as bytes. Allocates nothing.</summary>
    /// <param name="former">Receives the result of <see cref="GetFormerWorkload"/>.</param>
    public static ReadOnlySpan<byte> GetWorkload(ReadOnlySpan<byte> pod, out ReadOnlySpan<byte> former)
    {
        former = pod;
        if (pod.Length > NameLengthMax) return pod;
        Span<char> name = stackalloc char[pod.Length];
        Encoding.Latin1.GetChars(pod, name);
        former = pod[..MeasureFormerWorkload(name)];
        return pod[..(FindTaskId(name) ?? MeasureWorkload(name))];
    }

    public static string GetGroup(string pod)
    {
        if (FindTask(pod) is { } task) return task + AnyTaskId;
        return FindGenerated(pod) is { } start ? pod[..start] + AnySuffix : pod;
    }

    public static string GetWorkloadOfGroup(string group) =>
        IsGenerated(group) || IsOfTask(group) ? group[..group.LastIndexOf('-')] : GetWorkload(group);

    /// <returns>A search filter for the lines of the workload's pods, whether <c>pod</c> is a label or metadata.
    /// </returns>
    public static string CreateFilter(string space, string workload) =>
        $"namespace={LogFilter.Quote(space)} pod=~{LogFilter.Quote(CreatePattern(workload, []))}";

    /// <param name="groups">The groups of the workload's pods, as far as they are known.</param>
    /// <returns>A regular expression for the whole names of the workload's pods.</returns>
    public static string CreatePattern(string workload, IReadOnlyCollection<string> groups)
    {
        var name = Regex.Escape(workload);
        if (groups.Count == 0) return $"{CreateGeneratedPattern(workload)}|{name}({Ordinal})?";
        var pattern = string.Join('|', groups.Select(CreateAlternative).Distinct().Order(StringComparer.Ordinal));
        // Static pods have one name for each node, so the list can get too long for a filter. Then match by prefix.
        return pattern.Length <= LogFilter.LengthMax / 2 ? pattern : $"{name}(-.+)?";

        string CreateAlternative(string group)
        {
            if (IsGenerated(group)) return CreateGeneratedPattern(GetWorkloadOfGroup(group));
            // Match all runs of a task. The group can also be the name of one pod.
            if (IsOfTask(group) || FindTask(group) is not null)
                return $"{Regex.Escape(GetWorkloadOfGroup(group))}({TaskId}|{RunId})";
            return group != workload && GetWorkload(group) == workload ? name + Ordinal : Regex.Escape(group);
        }
    }

    private static bool IsGenerated(string group) => group.EndsWith(AnySuffix, StringComparison.Ordinal);

    private static bool IsOfTask(string group) => group.EndsWith(AnyTaskId, StringComparison.Ordinal);

    private static string CreateGeneratedPattern(string workload)
    {
        var room = PrefixLengthMax - workload.Length - 1;
        if (room < 0) return Regex.Escape(workload[..PrefixLengthMax]) + Random;
        var name = Regex.Escape(workload);
        return room > HashLengthMax ? name + Generated : $"{name}({Generated}|-[0-9bcdf]{{{room}}}{Random})";
    }

    private static int MeasureWorkload(ReadOnlySpan<char> pod) =>
        FindGenerated(pod) ?? FindSuffix(OrdinalSuffix(), pod) ?? pod.Length;

    private static int? FindGenerated(ReadOnlySpan<char> pod) => FindSuffix(GeneratedSuffix(), pod)
        ?? (pod.Length == PrefixLengthMax + RandomLength ? FindSuffix(CutSuffix(), pod) : null);

    private static int MeasureFormerWorkload(ReadOnlySpan<char> pod) => FindLastWord(pod) ?? MeasureWorkload(pod);

    private static int? FindTaskId(ReadOnlySpan<char> pod)
    {
        if (FindSuffix(RunSuffix(), pod) is { } run) return run;
        var mayBeTask = FindGenerated(pod) is null ? FindLastWord(pod) is null : IsCutInTaskId(pod);
        return mayBeTask ? FindSuffix(TaskSuffix(), pod) : null;
    }

    /// <summary>Finds a last segment that is a word and not a task id. One random id in 14 has no digit, so length and
    /// letters alone cannot distinguish the two.</summary>
    /// <returns>Null unless the name ends with a word that has the form of a task's id.</returns>
    private static int? FindLastWord(ReadOnlySpan<char> pod)
    {
        var start = FindSuffix(TaskSuffix(), pod);
        var isWord = start is not null && FindGenerated(pod) is null && NameSegments.IsWord(pod[^TaskIdLength..]);
        return isWord ? start : null;
    }

    /// <summary>Whether a 63-character pod name may end with a task id. Airflow cuts long names to that length as
    /// Kubernetes does, but keeps the dash before the id.</summary>
    private static bool IsCutInTaskId(ReadOnlySpan<char> pod) => FindGenerated(pod) == PrefixLengthMax;

    private static int? FindSuffix(Regex suffix, ReadOnlySpan<char> pod)
    {
        var matches = suffix.EnumerateMatches(pod);
        return matches.MoveNext() && matches.Current.Index > 0 ? matches.Current.Index : null;
    }

    [GeneratedRegex(Generated + "$", RegexOptions.ExplicitCapture)]
    private static partial Regex GeneratedSuffix();

    [GeneratedRegex("(?:-[0-9bcdf]{1,10})?" + Random + "$")]
    private static partial Regex CutSuffix();

    [GeneratedRegex("(" + RunId + ")$", RegexOptions.ExplicitCapture)]
    private static partial Regex RunSuffix();

    [GeneratedRegex(TaskId + "(?<!" + Words + ")$")]
    private static partial Regex TaskSuffix();

    [GeneratedRegex(Ordinal + "$")]
    private static partial Regex OrdinalSuffix();
}

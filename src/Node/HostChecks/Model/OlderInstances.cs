using Weir.Protocol.Cluster;

namespace Weir.Node.HostChecks.Model;

/// <summary>Translates conditions to and from the fields that nodes of 0.7.0 and 0.8.0 use.</summary>
internal static class OlderInstances
{
    public static void AddOlderFields(InstancePart instance)
    {
        var verdict = ServiceJudge.Judge(instance.Condition);
        instance.ConditionWord = verdict.Word;
        instance.IsOverdue = verdict.Trouble == ServiceTrouble.NotBack;
        instance.HasCrashed = verdict.Trouble == ServiceTrouble.Crashed;
        instance.IsUnhealthy = verdict.Trouble == ServiceTrouble.Unhealthy;
    }

    /// <returns>For an instance of another release, unspecified unless it is in trouble.</returns>
    public static ServiceCondition ReadCondition(InstancePart instance)
    {
        if (HasCondition(instance)) return instance.Condition;
        if (instance.State == "restarting" && instance.ExitReason != "finished") return ServiceCondition.Crashing;
        if (instance.Cause.Length > 0) return ServiceCondition.FailedToStart;
        if (instance.IsOverdue) return ServiceCondition.NotBack;
        if (instance.HasCrashed) return ServiceCondition.Crashed;
        return instance.IsUnhealthy ? ServiceCondition.Unhealthy : ServiceCondition.Unspecified;
    }

    /// <returns>The condition as the API has it; "" from a node of 0.7.0.</returns>
    public static string ReadWord(InstancePart instance) =>
        HasCondition(instance) ? ServiceJudge.Judge(instance.Condition).Word : instance.ConditionWord;

    private static bool HasCondition(InstancePart instance) =>
        instance.Condition != ServiceCondition.Unspecified && Enum.IsDefined(instance.Condition);
}

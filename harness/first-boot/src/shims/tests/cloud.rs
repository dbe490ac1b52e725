//! Tests the shims for AWS: metadata, groups of machines and secrets.

use super::with_shims;

#[test]
fn the_metadata_commands_print_the_values_of_the_metadata_service() {
    for (script, expected) in [
        ("ec2-metadata -i", "instance-id: i-1\n"),
        ("ec2-metadata --local-ipv4 -q", "10.0.0.7\n"),
        ("ec2-metadata -o | cut -d' ' -f2", "10.0.0.7\n"),
        ("ec2-metadata -z", "placement: eu-central-1b\n"),
        ("ec2-metadata -R", "region: eu-central-1\n"),
        ("ec2metadata --availability-zone", "eu-central-1b\n"),
        ("ec2metadata --instance-id", "i-1\n"),
    ] {
        assert_eq!(with_shims(script), expected, "{script}");
    }
}

#[test]
fn made_up_secrets_can_be_decoded() {
    let secret =
        "aws secretsmanager get-secret-value --secret-id a --query SecretString --output text";
    for (script, expected) in [
        ("SECRET | base64 -d", "stand-in for a\n"),
        ("SECRET > f; base64 --decode f", "stand-in for a\n"),
        ("SECRET | jq -r .token", "stand-in for a\n"),
        ("echo a | base64 | base64 -d", "a\n"),
    ] {
        assert_eq!(
            with_shims(&script.replace("SECRET", secret)),
            expected,
            "{script}"
        );
    }
}

#[test]
fn other_aws_commands_print_their_usual_format() {
    for (script, expected) in [
        ("aws --version | cut -d. -f1", "aws-cli/2\n"),
        ("aws configure set region a; aws s3 ls s3://b", ""),
        ("set -- $(aws ecr get-login); echo $1 $2", "docker login\n"),
        (
            "aws s3api get-object --bucket a --key b/c.txt d > /dev/null; cat d",
            "stand-in for c.txt",
        ),
        (
            "aws kms decrypt --ciphertext-blob fileb://a --query Plaintext --output text | base64 -d",
            "stand-in for secret\n",
        ),
        (
            "aws ssm get-parameters --names /a /b --query 'Parameters[].Value' --output text",
            "stand-in for /a\tstand-in for /b\n",
        ),
        (
            "aws ssm get-parameters --names /a | jq -r '.Parameters[0].Value'",
            "stand-in for /a\n",
        ),
    ] {
        assert_eq!(with_shims(script), expected, "{script}");
    }
}

#[test]
fn groups_and_machines_are_printed_in_the_format_of_the_aws_cli() {
    let setup = "cd ../rehearse; mkdir -p groups/0 machines/0/tags machines/0-1 own; echo 0 > own/machine\n\
                 echo nomad > groups/0/name; printf 'i-a\\ni-b\\n' > groups/0/ids\n\
                 echo '{\"DesiredCapacity\":2,\"Instances\":[{\"InstanceId\":\"i-a\"},{\"InstanceId\":\"i-b\"}]}' > groups/0/json\n\
                 echo i-a > machines/0/id; echo i-b > machines/0-1/id\n\
                 echo '{\"InstanceId\":\"i-a\",\"Tags\":[]}' > machines/0/json; cp machines/0/json machines/0-1/json\n\
                 echo nomad > machines/0/tags/aws:autoscaling:groupName; cd ../work\n";
    let groups = "aws autoscaling describe-auto-scaling-groups";
    for (script, expected) in [
        (
            "GROUPS --auto-scaling-group-names nomad | grep InstanceId | cut -d '\"' -f4",
            "i-a\ni-b\n",
        ),
        (
            "GROUPS --auto-scaling-group-name other | grep -c InstanceId || :",
            "0\n",
        ),
        (
            "GROUPS --query 'AutoScalingGroups[].[AutoScalingGroupName]' --output text",
            "nomad\n",
        ),
        // A script may use the whole line with the name.
        (
            "GROUPS --query 'AutoScalingGroups[].[AutoScalingGroupName]' | grep nomad | tr -d '\" '",
            "nomad\n",
        ),
        (
            "GROUPS | grep Desired",
            "            \"DesiredCapacity\": 2,\n",
        ),
        (
            "aws ec2 describe-instances --instance-ids $(ec2metadata --instance-id) | grep -c InstanceId",
            "1\n",
        ),
        (
            "aws autoscaling describe-auto-scaling-instances --instance-ids i-1 | grep GroupName | cut -d'\"' -f4",
            "nomad\n",
        ),
    ] {
        let script = script.replace("GROUPS", groups);
        assert_eq!(
            with_shims(&format!("{setup}{script}")),
            expected,
            "{script}"
        );
    }
}

#[test]
fn cloud_init_answers_queries() {
    let output = with_shims(
        "cloud-init status --wait; cloud-init query region; cloud-init query -f '{{ ds.meta_data.local_ipv4 }}'; cloud-init query v1.instance_id",
    );
    assert_eq!(output, "status: done\neu-central-1\n10.0.0.7\ni-1\n");
}

#[test]
fn machines_are_found_by_any_of_their_ids_and_by_patterns_for_tags() {
    let machines = "for n in a b c; do m=../rehearse/machines/$n; mkdir -p $m/tags\n\
                    echo i-$n > $m/id; echo $n > $m/PrivateIpAddress; echo web-$n > $m/tags/Name; done\n";
    for (options, expected) in [
        ("", "a\nb\nc\n"),
        ("--instance-ids i-a i-c", "a\nc\n"),
        ("--instance-ids=i-b", "b\n"),
        ("--instance-ids 'i-a i-b'", "a\nb\n"),
        ("--filters Name=instance-id,Values=i-b,i-c", "b\nc\n"),
        ("--filters 'Name=tag:Name,Values=*-a,web-c'", "a\nc\n"),
        ("--filters=Name=tag:Name,Values=web-b", "b\n"),
        ("--filters 'Name=tag:Role,Values=*'", ""),
    ] {
        let script = format!(
            "{machines}aws ec2 describe-instances {options} --query '*.PrivateIpAddress' --output text"
        );
        assert_eq!(with_shims(&script), expected, "{options}");
    }
}

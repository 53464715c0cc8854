//! Tests operations whose end time means that they never returned.

use super::assert_check_output;

/// Spellings of the end of time that are valid numbers in every format.
const NUMBERS: [&str; 14] = [
    "9223372036854775807",
    "9223372036854775808",
    "9223372036854776000",
    "9.223372036854776e18",
    "9.22E+18",
    "18446744073709551615",
    "1.8446744073709552e19",
    "9007199254740991",
    "9.0072E+15",
    "1.7976931348623157e308",
    "3.4028235e38",
    "9223372036.854776",
    "2147483647",
    "4294967295",
];

const WORDS: [&str; 8] = [
    "inf",
    "+Inf",
    "Infinity",
    "##Inf",
    "∞",
    "9999-12-31T23:59:59.999999",
    "2262-04-11T23:47:16Z",
    "+292278994-08-17T07:12:55Z",
];

/// Returns histories in which a read after a write finds nothing and ends at `end`.
fn histories_with_empty_read(end: &str) -> [String; 4] {
    [
        format!("client,start,end,f,value\n0,1,2,write,1\n1,3,{end},read,\n2,5,6,read,1\n"),
        format!(
            "client=0 start=1 end=2 f=write value=1\nclient=1 start=3 end={end} f=read\n\
             client=2 start=5 end=6 f=read value=1\n"
        ),
        format!(
            "time,process,type,f,value\n1,0,call,write,1\n2,0,return,write,1\n3,1,call,read,\n{end},1,return,read,\n\
             5,2,call,read,\n6,2,return,read,1\n"
        ),
        format!("client,start,duration,f,value\n0,1,1,write,1\n1,3,{end},read,\n2,5,1,read,1\n"),
    ]
}

#[test]
fn a_read_that_ends_at_the_end_of_time_has_no_result() {
    for end in NUMBERS.into_iter().chain(WORDS) {
        for history in histories_with_empty_read(end) {
            assert_check_output("register", &history, "valid", "");
        }
    }
    for end in ["4", "2147483640", "1700000000000000000", "9.1e15"] {
        assert_check_output("register", &histories_with_empty_read(end)[0], "invalid: stale-read", "");
    }
}

#[test]
fn json_and_edn_can_end_at_the_end_of_time() {
    let json = r#"[{"ClientId": 0, "Input": {"Op": "put", "Value": "a"}, "Call": 1, "Return": 2},
                   {"ClientId": 1, "Input": {"Op": "get"}, "Call": 3, "Output": {}, "Return": END},
                   {"ClientId": 2, "Input": {"Op": "get"}, "Call": 5, "Output": {"Value": "a"}, "Return": 6}]"#;
    let edn = "{:time 1 :process 0 :type :invoke :f :write :value 1}\n\
               {:time 2 :process 0 :type :ok :f :write :value 1}\n\
               {:time 3 :process 1 :type :invoke :f :read}\n{:time END :process 1 :type :ok :f :read}\n";
    let native_csv = "index,time,process,node,type,f,key,value,error\n0,1,0,,invoke,write,,1,\n1,2,0,,ok,write,,1,\n\
                      2,3,1,,invoke,read,,,\n3,END,1,,ok,read,,,\n4,5,1,,invoke,read,,,\n5,6,1,,ok,read,,1,\n";
    for end in NUMBERS.into_iter().chain(["Infinity", "\"inf\""]) {
        assert_check_output("register", &json.replace("END", end), "valid", "");
    }
    for end in NUMBERS.into_iter().chain(["##Inf"]) {
        assert_check_output("register", &edn.replace("END", end), "vacuous", "");
    }
    assert_check_output("register", &native_csv.replace("END", NUMBERS[0]), "valid", "");
}

#[test]
fn a_client_may_continue_after_an_operation_that_never_returned() {
    for end in ["", "inf", NUMBERS[0]] {
        let history = |first_read: u8, second_read: u8| {
            format!(
                "client,start,end,f,value\n0,1,2,write,1\n0,3,{end},write,2\n\
                 0,4,5,read,{first_read}\n0,6,7,read,{second_read}\n"
            )
        };
        for (first_read, second_read, verdict) in [(1, 1, "valid"), (1, 2, "valid"), (2, 2, "valid"), (2, 1, "invalid")]
        {
            assert_check_output("register", &history(first_read, second_read), verdict, "");
        }
    }
}

#[test]
fn the_overlapping_operations_of_one_client_are_concurrent() {
    for result in ["", "1"] {
        let history = format!("client,start,end,f,value\n0,1,9,write,1\n0,3,4,read,{result}\n0,10,11,read,1\n");
        assert_check_output("register", &history, "valid", "");
    }
}

#[test]
fn a_transaction_whose_commit_never_returned_may_have_no_effect() {
    for (end, verdict) in [("4", "invalid"), ("", "valid"), ("inf", "valid")] {
        let history = format!(
            "start,end,client,txn,f,key,value\n1,2,a,1,append,x,1\n3,{end},a,1,commit,,\n5,6,a,2,read,x,\n\
             7,8,b,3,append,y,1\n9,10,b,4,read,y,[1]\n"
        );
        assert_check_output("list-append", &history, verdict, "");
    }
}

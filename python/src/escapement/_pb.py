# Code generated from workers.proto by go generate. DO NOT EDIT.

import base64

from google.protobuf import descriptor_pool, message_factory

_pool = descriptor_pool.DescriptorPool()


def _message(name):
    return message_factory.GetMessageClass(_pool.FindMessageTypeByName(name))


_pool.AddSerializedFile(base64.b64decode(
    "Cg13b3JrZXJzLnByb3RvEg1lc2NhcGVtZW50LnYxIkgKEkFwcGVuZEl0ZW1zUmVxdWVzdBIYCgdzZXNz"
    "aW9uGAEgASgEUgdzZXNzaW9uEhgKB2NvbW1hbmQYAiABKAxSB2NvbW1hbmQiKwoTQXBwZW5kSXRlbXNS"
    "ZXNwb25zZRIUCgVjb2RlcxgBIAMoDVIFY29kZXMiUQoRUmVhZFN0cmVhbVJlcXVlc3QSEAoDcnVuGAEg"
    "ASgMUgNydW4SEgoEbmFtZRgCIAEoCVIEbmFtZRIWCgZvZmZzZXQYAyABKANSBm9mZnNldCJbChJSZWFk"
    "U3RyZWFtUmVzcG9uc2USLwoFaXRlbXMYASADKAsyGS5lc2NhcGVtZW50LnYxLlN0cmVhbUl0ZW1SBWl0"
    "ZW1zEhQKBWVuZGVkGAIgASgIUgVlbmRlZCJiCgpTdHJlYW1JdGVtEhAKA3J1bhgBIAEoDFIDcnVuEhIK"
    "BHN0ZXAYAiABKAlSBHN0ZXASGAoHYXR0ZW1wdBgDIAEoDVIHYXR0ZW1wdBIUCgV2YWx1ZRgEIAEoDFIF"
    "dmFsdWUiuwUKC09wZW5SZXF1ZXN0EhIKBG5hbWUYASABKAlSBG5hbWUSFAoFdGFza3MYAiADKAlSBXRh"
    "c2tzEhQKBXNsb3RzGAMgASgNUgVzbG90cxIYCgdwcm9jZXNzGAQgASgGUgdwcm9jZXNzEhIKBGxhc3QY"
    "BSABKARSBGxhc3QSGgoIcGF0aWVuY2UYBiABKANSCHBhdGllbmNlEhAKA2FwcBgHIAEoCVIDYXBwEh4K"
    "CmdlbmVyYXRpb24YCCABKARSCmdlbmVyYXRpb24SFgoGcXVldWVzGAkgAygJUgZxdWV1ZXMSFAoFbGV2"
    "ZWwYCiABKA1SBWxldmVsEj4KBmxhYmVscxgLIAMoCzImLmVzY2FwZW1lbnQudjEuT3BlblJlcXVlc3Qu"
    "TGFiZWxzRW50cnlSBmxhYmVscxJHCglyZXNvdXJjZXMYDCADKAsyKS5lc2NhcGVtZW50LnYxLk9wZW5S"
    "ZXF1ZXN0LlJlc291cmNlc0VudHJ5UglyZXNvdXJjZXMSFAoFcGFja3MYDSABKAhSBXBhY2tzEkQKCGRl"
    "ZmF1bHRzGB4gAygLMiguZXNjYXBlbWVudC52MS5PcGVuUmVxdWVzdC5EZWZhdWx0c0VudHJ5UghkZWZh"
    "dWx0cxInCg9kZWZhdWx0X3JlY29yZHMYHyABKAxSDmRlZmF1bHRSZWNvcmRzGjkKC0xhYmVsc0VudHJ5"
    "EhAKA2tleRgBIAEoCVIDa2V5EhQKBXZhbHVlGAIgASgJUgV2YWx1ZToCOAEaPAoOUmVzb3VyY2VzRW50"
    "cnkSEAoDa2V5GAEgASgJUgNrZXkSFAoFdmFsdWUYAiABKA1SBXZhbHVlOgI4ARo7Cg1EZWZhdWx0c0Vu"
    "dHJ5EhAKA2tleRgBIAEoCVIDa2V5EhQKBXZhbHVlGAIgASgJUgV2YWx1ZToCOAEijAEKDE9wZW5SZXNw"
    "b25zZRIYCgdzZXNzaW9uGAEgASgEUgdzZXNzaW9uEh8KC21heF9wYXlsb2FkGAIgASgNUgptYXhQYXls"
    "b2FkEhgKB2NsdXN0ZXIYAyABKAlSB2NsdXN0ZXISJwoPZGVmYXVsdHNfc3RvcmVkGB4gASgIUg5kZWZh"
    "dWx0c1N0b3JlZCLhAQoSU2V0RGVmYXVsdHNSZXF1ZXN0EhgKB3Nlc3Npb24YASABKARSB3Nlc3Npb24S"
    "SwoIZGVmYXVsdHMYAiADKAsyLy5lc2NhcGVtZW50LnYxLlNldERlZmF1bHRzUmVxdWVzdC5EZWZhdWx0"
    "c0VudHJ5UghkZWZhdWx0cxInCg9kZWZhdWx0X3JlY29yZHMYAyABKAxSDmRlZmF1bHRSZWNvcmRzGjsK"
    "DURlZmF1bHRzRW50cnkSEAoDa2V5GAEgASgJUgNrZXkSFAoFdmFsdWUYAiABKAlSBXZhbHVlOgI4ASIV"
    "ChNTZXREZWZhdWx0c1Jlc3BvbnNlItwCCg5EZWNsYXJlUmVxdWVzdBIYCgdzZXNzaW9uGAEgASgEUgdz"
    "ZXNzaW9uEjEKBWZpbGVzGAIgAygLMhsuZXNjYXBlbWVudC52MS5TY2hlZHVsZUZpbGVSBWZpbGVzEjsK"
    "CXNjaGVkdWxlcxgDIAMoCzIdLmVzY2FwZW1lbnQudjEuU2NoZWR1bGVSZWNvcmRSCXNjaGVkdWxlcxJB"
    "CgZxdWV1ZXMYBCADKAsyKS5lc2NhcGVtZW50LnYxLkRlY2xhcmVSZXF1ZXN0LlF1ZXVlc0VudHJ5UgZx"
    "dWV1ZXMSFAoFcHJ1bmUYBSABKAhSBXBydW5lEhIKBHpvbmUYBiABKAlSBHpvbmUSGAoHY2x1c3RlchgH"
    "IAEoCVIHY2x1c3Rlcho5CgtRdWV1ZXNFbnRyeRIQCgNrZXkYASABKAlSA2tleRIUCgV2YWx1ZRgCIAEo"
    "CVIFdmFsdWU6AjgBIjYKDFNjaGVkdWxlRmlsZRISCgRuYW1lGAEgASgJUgRuYW1lEhIKBGRhdGEYAiAB"
    "KAxSBGRhdGEiQwoOU2NoZWR1bGVSZWNvcmQSGAoHY29tbWFuZBgBIAEoDFIHY29tbWFuZBIXCgdieV9u"
    "YW1lGAIgASgNUgZieU5hbWUiRwoPRGVjbGFyZVJlc3BvbnNlEhoKCHdhcm5pbmdzGAEgAygJUgh3YXJu"
    "aW5ncxIYCgdwZW5kaW5nGAIgASgJUgdwZW5kaW5nItMBCgpGcm9tV29ya2VyEi8KBmF0dGFjaBgBIAEo"
    "CzIVLmVzY2FwZW1lbnQudjEuQXR0YWNoSABSBmF0dGFjaBIvCgZjcmVkaXQYAiABKAsyFS5lc2NhcGVt"
    "ZW50LnYxLkNyZWRpdEgAUgZjcmVkaXQSKQoEcGluZxgDIAEoCzITLmVzY2FwZW1lbnQudjEuUGluZ0gA"
    "UgRwaW5nEi8KBnJldGlyZRgEIAEoCzIVLmVzY2FwZW1lbnQudjEuUmV0aXJlSABSBnJldGlyZUIHCgVm"
    "cmFtZSL4AgoKRnJvbUxlYWRlchI1CghhdHRhY2hlZBgBIAEoCzIXLmVzY2FwZW1lbnQudjEuQXR0YWNo"
    "ZWRIAFIIYXR0YWNoZWQSMgoHcmVmdXNlZBgCIAEoCzIWLmVzY2FwZW1lbnQudjEuUmVmdXNlZEgAUgdy"
    "ZWZ1c2VkEi8KBmFzc2lnbhgDIAEoCzIVLmVzY2FwZW1lbnQudjEuQXNzaWduSABSBmFzc2lnbhIvCgZj"
    "YW5jZWwYBCABKAsyFS5lc2NhcGVtZW50LnYxLkNhbmNlbEgAUgZjYW5jZWwSKQoEcG9uZxgFIAEoCzIT"
    "LmVzY2FwZW1lbnQudjEuUG9uZ0gAUgRwb25nEjIKB3JldGlyZWQYBiABKAsyFi5lc2NhcGVtZW50LnYx"
    "LlJldGlyZWRIAFIHcmV0aXJlZBI1CghmcmFnbWVudBgUIAEoCzIXLmVzY2FwZW1lbnQudjEuRnJhZ21l"
    "bnRIAFIIZnJhZ21lbnRCBwoFZnJhbWUiMgoIRnJhZ21lbnQSEgoEZGF0YRgBIAEoDFIEZGF0YRISCgRs"
    "YXN0GAIgASgIUgRsYXN0IpACCgZBdHRhY2gSGAoHc2Vzc2lvbhgBIAEoBFIHc2Vzc2lvbhISCgR0ZXJt"
    "GAIgASgEUgR0ZXJtEi0KBmNyZWRpdBgDIAEoCzIVLmVzY2FwZW1lbnQudjEuQ3JlZGl0UgZjcmVkaXQS"
    "KAoEaGVsZBgEIAMoCzIULmVzY2FwZW1lbnQudjEuTGVhc2VSBGhlbGQSGAoHcmVjb3JkcxgFIAEoCFIH"
    "cmVjb3JkcxIYCgdjbHVzdGVyGAYgASgJUgdjbHVzdGVyEhwKCWZyYWdtZW50cxgUIAEoCFIJZnJhZ21l"
    "bnRzEi0KEmhlYXJ0YmVhdF90aW1lb3V0cxgoIAEoCFIRaGVhcnRiZWF0VGltZW91dHMiTAoGQ3JlZGl0"
    "EhAKA2FueRgBIAEoDVIDYW55EhoKCGNyaXRpY2FsGAIgASgNUghjcml0aWNhbBIUCgVzbG90cxgDIAEo"
    "DVIFc2xvdHMihQEKBFBpbmcSEgoEc2VudBgBIAEoA1IEc2VudBISCgR3YWxsGAIgASgDUgR3YWxsEicK"
    "BHNhaWQYAyADKAsyEy5lc2NhcGVtZW50LnYxLlNhaWRSBHNhaWQSFAoFcGF1c2UYBCABKANSBXBhdXNl"
    "EhYKBmhlYWx0aBgFIAEoDVIGaGVhbHRoIkwKBFNhaWQSFAoFZmVuY2UYASABKARSBWZlbmNlEhoKCHBy"
    "b2dyZXNzGAIgASgBUghwcm9ncmVzcxISCgRub3RlGAMgASgJUgRub3RlIggKBlJldGlyZSJKCghBdHRh"
    "Y2hlZBISCgR0ZXJtGAEgASgEUgR0ZXJtEioKBWVuZGVkGAIgAygLMhQuZXNjYXBlbWVudC52MS5FbmRl"
    "ZFIFZW5kZWQidwoHUmVmdXNlZBIsCgN3aHkYASABKA4yGi5lc2NhcGVtZW50LnYxLlJlZnVzZWQuV2h5"
    "UgN3aHkiPgoDV2h5EgsKB1VOS05PV04QABIPCgtOT1RfTEVBRElORxABEg4KCk5PX1NFU1NJT04QAhIJ"
    "CgVFTkRFRBADImEKBkFzc2lnbhIOCgJhdBgBIAEoA1ICYXQSLQoEcnVucxgCIAMoCzIZLmVzY2FwZW1l"
    "bnQudjEuQXNzaWdubWVudFIEcnVucxIYCgdyZWNvcmRzGAMgASgMUgdyZWNvcmRzIpEFCgpBc3NpZ25t"
    "ZW50EhAKA3J1bhgBIAEoDFIDcnVuEhQKBWZlbmNlGAIgASgEUgVmZW5jZRIQCgNkdWUYAyABKANSA2R1"
    "ZRISCgR0YXNrGAQgASgJUgR0YXNrEhQKBWlucHV0GAUgASgMUgVpbnB1dBIYCgdhdHRlbXB0GAYgASgN"
    "UgdhdHRlbXB0EhgKB3RpbWVvdXQYByABKANSB3RpbWVvdXQSGgoIc2NoZWR1bGUYCCABKAlSCHNjaGVk"
    "dWxlEiEKDHNjaGVkdWxlZF9hdBgJIAEoA1ILc2NoZWR1bGVkQXQSIAoLdHJhY2VwYXJlbnQYCiABKAlS"
    "C3RyYWNlcGFyZW50Eh4KCmNoZWNrcG9pbnQYCyABKAxSCmNoZWNrcG9pbnQSNwoEbWV0YRgMIAMoCzIj"
    "LmVzY2FwZW1lbnQudjEuQXNzaWdubWVudC5NZXRhRW50cnlSBG1ldGESNwoEdXNlcxgNIAMoCzIjLmVz"
    "Y2FwZW1lbnQudjEuQXNzaWdubWVudC5Vc2VzRW50cnlSBHVzZXMSJwoPaWRlbXBvdGVuY3lfa2V5GA4g"
    "ASgMUg5pZGVtcG90ZW5jeUtleRIcCglleGNsdXNpdmUYDyABKAhSCWV4Y2x1c2l2ZRIgCgxhdF9tb3N0"
    "X29uY2UYECABKAhSCmF0TW9zdE9uY2USHQoKaW5wdXRfZnJvbRgRIAEoDFIJaW5wdXRGcm9tGjcKCU1l"
    "dGFFbnRyeRIQCgNrZXkYASABKAlSA2tleRIUCgV2YWx1ZRgCIAEoCVIFdmFsdWU6AjgBGjcKCVVzZXNF"
    "bnRyeRIQCgNrZXkYASABKAlSA2tleRIUCgV2YWx1ZRgCIAEoDVIFdmFsdWU6AjgBIjQKBkNhbmNlbBIq"
    "CgVlbmRlZBgBIAMoCzIULmVzY2FwZW1lbnQudjEuRW5kZWRSBWVuZGVkInQKBFBvbmcSEgoEc2VudBgB"
    "IAEoA1IEc2VudBIbCglzZW50X3dhbGwYAiABKANSCHNlbnRXYWxsEhAKA2dvdBgDIAEoA1IDZ290EhkK"
    "CGdvdF93YWxsGAQgASgDUgdnb3RXYWxsEg4KAmF0GAUgASgDUgJhdCIJCgdSZXRpcmVkIi8KBUxlYXNl"
    "EhAKA3J1bhgBIAEoDFIDcnVuEhQKBWZlbmNlGAIgASgEUgVmZW5jZSKlAQoFRW5kZWQSEAoDcnVuGAEg"
    "ASgMUgNydW4SFAoFZmVuY2UYAiABKARSBWZlbmNlEioKA3doeRgDIAEoDjIYLmVzY2FwZW1lbnQudjEu"
    "RW5kZWQuV2h5UgN3aHkiSAoDV2h5EgsKB1VOS05PV04QABIICgRMT1NUEAESDAoIQ0FOQ0VMRUQQAhIN"
    "CglUSU1FRF9PVVQQAxINCglQUkVFTVBURUQQBCK0AwoGUmVwb3J0EhAKA3J1bhgBIAEoDFIDcnVuEhQK"
    "BWZlbmNlGAIgASgEUgVmZW5jZRI3CgdvdXRjb21lGAMgASgOMh0uZXNjYXBlbWVudC52MS5SZXBvcnQu"
    "T3V0Y29tZVIHb3V0Y29tZRIYCgdzdGFydGVkGAQgASgDUgdzdGFydGVkEhoKCGZpbmlzaGVkGAUgASgD"
    "UghmaW5pc2hlZBIWCgZyZXN1bHQYBiABKAxSBnJlc3VsdBIUCgVlcnJvchgHIAEoCVIFZXJyb3ISGgoI"
    "cGFuaWNrZWQYCCABKAhSCHBhbmlja2VkEhQKBWRlbGF5GAkgASgDUgVkZWxheSKyAQoHT3V0Y29tZRIL"
    "CgdVTktOT1dOEAASDQoJU1VDQ0VFREVEEAESCgoGRkFJTEVEEAISDQoJUEVSTUFORU5UEAMSDwoLUkVU"
    "UllfQUZURVIQBBILCgdTTk9PWkVEEAUSDAoIUkVMRUFTRUQQBhIPCgtJTlRFUlJVUFRFRBAHEgwKCENB"
    "TkNFTEVEEAkSDgoKVU5SRUFEQUJMRRAKEgkKBVdBSVRTEAsSCgoGTUlTRklUEA0idAoNUmVwb3J0UmVx"
    "dWVzdBIYCgdzZXNzaW9uGAEgASgEUgdzZXNzaW9uEi8KB3JlcG9ydHMYAiADKAsyFS5lc2NhcGVtZW50"
    "LnYxLlJlcG9ydFIHcmVwb3J0cxIYCgdyZWNvcmRzGAMgASgMUgdyZWNvcmRzIiQKDlJlcG9ydFJlc3Bv"
    "bnNlEhIKBGxhdGUYASADKA1SBGxhdGUiaQoRQ2hlY2twb2ludFJlcXVlc3QSGAoHc2Vzc2lvbhgBIAEo"
    "BFIHc2Vzc2lvbhIQCgNydW4YAiABKAxSA3J1bhIUCgVmZW5jZRgDIAEoBFIFZmVuY2USEgoEZGF0YRgE"
    "IAEoDFIEZGF0YSIUChJDaGVja3BvaW50UmVzcG9uc2UiWQoKU2F5UmVxdWVzdBIYCgdzZXNzaW9uGAEg"
    "ASgEUgdzZXNzaW9uEjEKCHNwZWVjaGVzGAIgAygLMhUuZXNjYXBlbWVudC52MS5TcGVlY2hSCHNwZWVj"
    "aGVzIo0BCgZTcGVlY2gSEAoDcnVuGAEgASgMUgNydW4SFAoFZmVuY2UYAiABKARSBWZlbmNlEhgKB2F0"
    "dGVtcHQYAyABKA1SB2F0dGVtcHQSFgoGb2Zmc2V0GAQgASgDUgZvZmZzZXQSKQoFbGluZXMYBSADKAsy"
    "Ey5lc2NhcGVtZW50LnYxLkxpbmVSBWxpbmVzInQKBExpbmUSFgoGbnVtYmVyGAEgASgDUgZudW1iZXIS"
    "EgoEdGltZRgCIAEoA1IEdGltZRIWCgZzb3VyY2UYAyABKAlSBnNvdXJjZRIUCgVsZXZlbBgEIAEoEVIF"
    "bGV2ZWwSEgoEdGV4dBgFIAEoCVIEdGV4dCINCgtTYXlSZXNwb25zZSJ5CgtXYWl0UmVxdWVzdBIYCgdz"
    "ZXNzaW9uGAEgASgEUgdzZXNzaW9uEhAKA3J1bhgCIAEoDFIDcnVuEhQKBWZlbmNlGAMgASgEUgVmZW5j"
    "ZRIUCgVxdWV1ZRgEIAEoCVIFcXVldWUSEgoEYmFjaxgFIAEoCFIEYmFjayIkCgxXYWl0UmVzcG9uc2US"
    "FAoFYWdhaW4YASABKAhSBWFnYWluIsQCCgxTdGVwc1JlcXVlc3QSGAoHc2Vzc2lvbhgBIAEoBFIHc2Vz"
    "c2lvbhIQCgNydW4YAiABKAxSA3J1bhIUCgVmZW5jZRgDIAEoBFIFZmVuY2USEgoDYWRkGAQgASgMSABS"
    "A2FkZBISCgNnZXQYBSABKAxIAFIDZ2V0EhYKBWF3YWl0GAYgASgMSABSBWF3YWl0EhgKBmNhbmNlbBgH"
    "IAEoDEgAUgZjYW5jZWwSFAoEbGl2ZRgIIAEoDUgAUgRsaXZlEhYKBWxldmVsGBQgASgISABSBWxldmVs"
    "Ei0KEWJyb2FkY2FzdF90YXJnZXRzGBUgASgISABSEGJyb2FkY2FzdFRhcmdldHMSHgoJaW5oZXJpdGVk"
    "GBYgASgJSABSCWluaGVyaXRlZBIUCgRwYWdlGBcgASgMSABSBHBhZ2VCBQoDYXNrIvYBCg1TdGVwc1Jl"
    "c3BvbnNlEhYKBnJlY29yZBgBIAEoDFIGcmVjb3JkEhYKBm1pc3NlZBgCIAEoCFIGbWlzc2VkEhIKBGxp"
    "dmUYAyADKAxSBGxpdmUSEgoEbGFzdBgEIAEoDVIEbGFzdBIUCgVsZXZlbBgUIAEoDVIFbGV2ZWwSKwoR"
    "YnJvYWRjYXN0X3RhcmdldHMYFSABKAxSEGJyb2FkY2FzdFRhcmdldHMSGAoHc2V0dGxlZBgWIAMoDFIH"
    "c2V0dGxlZBIcCgl1bnNldHRsZWQYFyADKAxSCXVuc2V0dGxlZBISCgRuZXh0GBggASgMUgRuZXh0IigK"
    "DENsb3NlUmVxdWVzdBIYCgdzZXNzaW9uGAEgASgEUgdzZXNzaW9uIg8KDUNsb3NlUmVzcG9uc2UimgEK"
    "DkVucXVldWVSZXF1ZXN0EhQKBWNhbGxzGAEgASgMUgVjYWxscxIgCgt0cmFjZXBhcmVudBgCIAEoCVIL"
    "dHJhY2VwYXJlbnQSKwoEcnVucxgDIAMoCzIXLmVzY2FwZW1lbnQudjEuTmFtZWRSdW5SBHJ1bnMSIwoN"
    "dHJhY2VfY29udGV4dBgeIAEoCVIMdHJhY2VDb250ZXh0IpwBCghOYW1lZFJ1bhIOCgJpZBgBIAEoDFIC"
    "aWQSEgoEdGFzaxgCIAEoCVIEdGFzaxIUCgVpbnB1dBgDIAEoDFIFaW5wdXQSGAoHb3B0aW9ucxgEIAEo"
    "CVIHb3B0aW9ucxIUCgVkZWxheRgFIAEoA1IFZGVsYXkSDgoCYXQYBiABKANSAmF0EhYKBnVuaXF1ZRgH"
    "IAEoCVIGdW5pcXVlIl0KD0VucXVldWVSZXNwb25zZRI2CghleGlzdGluZxgBIAMoCzIaLmVzY2FwZW1l"
    "bnQudjEuRXhpc3RpbmdSdW5SCGV4aXN0aW5nEhIKBHJ1bnMYAiADKAxSBHJ1bnMiWQoKUnVuUmVxdWVz"
    "dBIQCgNydW4YASABKAxSA3J1bhIWCgZ3YWl0ZXIYAiABKAxSBndhaXRlchIhCgx3YWl0ZXJfZmVuY2UY"
    "AyABKARSC3dhaXRlckZlbmNlIh8KC1J1blJlc3BvbnNlEhAKA3J1bhgBIAEoDFIDcnVuIksKC0ZpbmRS"
    "ZXF1ZXN0EhIKBHRhc2sYASABKAlSBHRhc2sSEAoDa2V5GAIgASgJUgNrZXkSFgoGdGVuYW50GAMgASgJ"
    "UgZ0ZW5hbnQiIAoMRmluZFJlc3BvbnNlEhAKA3J1bhgBIAEoDFIDcnVuIkgKDFdhdGNoUmVxdWVzdBIQ"
    "CgNydW4YASABKAxSA3J1bhIUCgVmZW5jZRgCIAEoBFIFZmVuY2USEAoDc2VxGAMgASgEUgNzZXEiegoN"
    "V2F0Y2hSZXNwb25zZRIvCgRuZXh0GAEgASgLMhsuZXNjYXBlbWVudC52MS5XYXRjaFJlcXVlc3RSBG5l"
    "eHQSHAoJcHVibGlzaGVyGAIgASgMUglwdWJsaXNoZXISGgoIZmluaXNoZWQYAyABKAhSCGZpbmlzaGVk"
    "IiUKC0xpc3RSZXF1ZXN0EhYKBmZpbHRlchgBIAEoDFIGZmlsdGVyIjYKDExpc3RSZXNwb25zZRISCgRy"
    "dW5zGAEgAygMUgRydW5zEhIKBG1vcmUYAiABKAhSBG1vcmUiEAoOQ2FuY2VsUmVzcG9uc2UihgEKDVNp"
    "Z25hbFJlcXVlc3QSEAoDcnVuGAEgASgMUgNydW4SEgoEbmFtZRgCIAEoCVIEbmFtZRIUCgV2YWx1ZRgD"
    "IAEoDFIFdmFsdWUSOQoIZXh0ZW5kZWQYFCABKAsyHS5lc2NhcGVtZW50LnYxLkV4dGVuZGVkU2lnbmFs"
    "UghleHRlbmRlZCJkCg5FeHRlbmRlZFNpZ25hbBISCgRuYW1lGAEgASgJUgRuYW1lEhAKA2tleRgCIAEo"
    "CVIDa2V5EhQKBXN0YXJ0GAMgASgMUgVzdGFydBIWCgZzZW5kZXIYBCABKAxSBnNlbmRlciI4Cg5TaWdu"
    "YWxSZXNwb25zZRIQCgNydW4YFCABKAxSA3J1bhIUCgVhZ2FpbhgVIAEoCFIFYWdhaW4iIgoOVXBkYXRl"
    "UmVzcG9uc2USEAoDcnVuGAEgASgMUgNydW4iSwoRQXdhaXRSZXBseVJlcXVlc3QSEAoDcnVuGAEgASgM"
    "UgNydW4SEgoEbmFtZRgCIAEoCVIEbmFtZRIQCgNrZXkYAyABKAlSA2tleSIqChJBd2FpdFJlcGx5UmVz"
    "cG9uc2USFAoFcmVwbHkYASABKAxSBXJlcGx5ImUKC0xvZ3NSZXF1ZXN0EhAKA3J1bhgBIAEoDFIDcnVu"
    "EhgKB2F0dGVtcHQYAiABKA1SB2F0dGVtcHQSEgoEbGFzdBgDIAEoDVIEbGFzdBIWCgZmb2xsb3cYBCAB"
    "KAhSBmZvbGxvdyJBCgxMb2dzUmVzcG9uc2USMQoIc3BlZWNoZXMYASADKAsyFS5lc2NhcGVtZW50LnYx"
    "LlNwZWVjaFIIc3BlZWNoZXMidAoFRmF1bHQSEgoEbmFtZRgBIAEoCVIEbmFtZRIQCgNrZXkYAiABKAlS"
    "A2tleRIQCgNydW4YAyABKAxSA3J1bhISCgR3aGF0GAQgASgJUgR3aGF0Eh8KC3JldHJ5X2FmdGVyGAUg"
    "ASgDUgpyZXRyeUFmdGVyIksKC0V4aXN0aW5nUnVuEhIKBGNhbGwYASABKA1SBGNhbGwSEAoDcnVuGAIg"
    "ASgMUgNydW4SFgoGbWVyZ2VkGAMgASgIUgZtZXJnZWQiLQoRUmVzY2hlZHVsZVJlcXVlc3QSGAoHY29t"
    "bWFuZBgBIAEoDFIHY29tbWFuZCIUChJSZXNjaGVkdWxlUmVzcG9uc2UyrQQKB1dvcmtlcnMSPwoET3Bl"
    "bhIaLmVzY2FwZW1lbnQudjEuT3BlblJlcXVlc3QaGy5lc2NhcGVtZW50LnYxLk9wZW5SZXNwb25zZRJA"
    "CgRXb3JrEhkuZXNjYXBlbWVudC52MS5Gcm9tV29ya2VyGhkuZXNjYXBlbWVudC52MS5Gcm9tTGVhZGVy"
    "KAEwARJFCgZSZXBvcnQSHC5lc2NhcGVtZW50LnYxLlJlcG9ydFJlcXVlc3QaHS5lc2NhcGVtZW50LnYx"
    "LlJlcG9ydFJlc3BvbnNlElEKCkNoZWNrcG9pbnQSIC5lc2NhcGVtZW50LnYxLkNoZWNrcG9pbnRSZXF1"
    "ZXN0GiEuZXNjYXBlbWVudC52MS5DaGVja3BvaW50UmVzcG9uc2USPAoDU2F5EhkuZXNjYXBlbWVudC52"
    "MS5TYXlSZXF1ZXN0GhouZXNjYXBlbWVudC52MS5TYXlSZXNwb25zZRI/CgRXYWl0EhouZXNjYXBlbWVu"
    "dC52MS5XYWl0UmVxdWVzdBobLmVzY2FwZW1lbnQudjEuV2FpdFJlc3BvbnNlEkIKBVN0ZXBzEhsuZXNj"
    "YXBlbWVudC52MS5TdGVwc1JlcXVlc3QaHC5lc2NhcGVtZW50LnYxLlN0ZXBzUmVzcG9uc2USQgoFQ2xv"
    "c2USGy5lc2NhcGVtZW50LnYxLkNsb3NlUmVxdWVzdBocLmVzY2FwZW1lbnQudjEuQ2xvc2VSZXNwb25z"
    "ZTKuAQoMRGVjbGFyYXRpb25zElQKC1NldERlZmF1bHRzEiEuZXNjYXBlbWVudC52MS5TZXREZWZhdWx0"
    "c1JlcXVlc3QaIi5lc2NhcGVtZW50LnYxLlNldERlZmF1bHRzUmVzcG9uc2USSAoHRGVjbGFyZRIdLmVz"
    "Y2FwZW1lbnQudjEuRGVjbGFyZVJlcXVlc3QaHi5lc2NhcGVtZW50LnYxLkRlY2xhcmVSZXNwb25zZTLd"
    "AwoEUnVucxJICgdFbnF1ZXVlEh0uZXNjYXBlbWVudC52MS5FbnF1ZXVlUmVxdWVzdBoeLmVzY2FwZW1l"
    "bnQudjEuRW5xdWV1ZVJlc3BvbnNlEjwKA0dldBIZLmVzY2FwZW1lbnQudjEuUnVuUmVxdWVzdBoaLmVz"
    "Y2FwZW1lbnQudjEuUnVuUmVzcG9uc2USPgoFQXdhaXQSGS5lc2NhcGVtZW50LnYxLlJ1blJlcXVlc3Qa"
    "Gi5lc2NhcGVtZW50LnYxLlJ1blJlc3BvbnNlEj8KBExpc3QSGi5lc2NhcGVtZW50LnYxLkxpc3RSZXF1"
    "ZXN0GhsuZXNjYXBlbWVudC52MS5MaXN0UmVzcG9uc2USQgoGQ2FuY2VsEhkuZXNjYXBlbWVudC52MS5S"
    "dW5SZXF1ZXN0Gh0uZXNjYXBlbWVudC52MS5DYW5jZWxSZXNwb25zZRJFCgZTaWduYWwSHC5lc2NhcGVt"
    "ZW50LnYxLlNpZ25hbFJlcXVlc3QaHS5lc2NhcGVtZW50LnYxLlNpZ25hbFJlc3BvbnNlEkEKBExvZ3MS"
    "Gi5lc2NhcGVtZW50LnYxLkxvZ3NSZXF1ZXN0GhsuZXNjYXBlbWVudC52MS5Mb2dzUmVzcG9uc2UwATJf"
    "CgpSdW5VcGRhdGVzElEKClJlc2NoZWR1bGUSIC5lc2NhcGVtZW50LnYxLlJlc2NoZWR1bGVSZXF1ZXN0"
    "GiEuZXNjYXBlbWVudC52MS5SZXNjaGVkdWxlUmVzcG9uc2UysgEKB1N0cmVhbXMSVAoLQXBwZW5kSXRl"
    "bXMSIS5lc2NhcGVtZW50LnYxLkFwcGVuZEl0ZW1zUmVxdWVzdBoiLmVzY2FwZW1lbnQudjEuQXBwZW5k"
    "SXRlbXNSZXNwb25zZRJRCgpSZWFkU3RyZWFtEiAuZXNjYXBlbWVudC52MS5SZWFkU3RyZWFtUmVxdWVz"
    "dBohLmVzY2FwZW1lbnQudjEuUmVhZFN0cmVhbVJlc3BvbnNlMpABCglSdW5Mb29rdXASPwoERmluZBIa"
    "LmVzY2FwZW1lbnQudjEuRmluZFJlcXVlc3QaGy5lc2NhcGVtZW50LnYxLkZpbmRSZXNwb25zZRJCCgVX"
    "YXRjaBIbLmVzY2FwZW1lbnQudjEuV2F0Y2hSZXF1ZXN0GhwuZXNjYXBlbWVudC52MS5XYXRjaFJlc3Bv"
    "bnNlMqsBCg9Xb3JrZmxvd1VwZGF0ZXMSRQoGVXBkYXRlEhwuZXNjYXBlbWVudC52MS5TaWduYWxSZXF1"
    "ZXN0Gh0uZXNjYXBlbWVudC52MS5VcGRhdGVSZXNwb25zZRJRCgpBd2FpdFJlcGx5EiAuZXNjYXBlbWVu"
    "dC52MS5Bd2FpdFJlcGx5UmVxdWVzdBohLmVzY2FwZW1lbnQudjEuQXdhaXRSZXBseVJlc3BvbnNlQjta"
    "OWdpdGh1Yi5jb20vZXNjYXBlbWVudC1nby9zY2hlZHVsZXIvd29ya2VyL3JlbW90ZS9yZW1vdGVwYmIG"
    "cHJvdG8z"
))
AppendItemsRequest = _message("escapement.v1.AppendItemsRequest")
AppendItemsResponse = _message("escapement.v1.AppendItemsResponse")
ReadStreamRequest = _message("escapement.v1.ReadStreamRequest")
ReadStreamResponse = _message("escapement.v1.ReadStreamResponse")
StreamItem = _message("escapement.v1.StreamItem")
OpenRequest = _message("escapement.v1.OpenRequest")
OpenResponse = _message("escapement.v1.OpenResponse")
SetDefaultsRequest = _message("escapement.v1.SetDefaultsRequest")
SetDefaultsResponse = _message("escapement.v1.SetDefaultsResponse")
DeclareRequest = _message("escapement.v1.DeclareRequest")
ScheduleFile = _message("escapement.v1.ScheduleFile")
ScheduleRecord = _message("escapement.v1.ScheduleRecord")
DeclareResponse = _message("escapement.v1.DeclareResponse")
FromWorker = _message("escapement.v1.FromWorker")
FromLeader = _message("escapement.v1.FromLeader")
Fragment = _message("escapement.v1.Fragment")
Attach = _message("escapement.v1.Attach")
Credit = _message("escapement.v1.Credit")
Ping = _message("escapement.v1.Ping")
Said = _message("escapement.v1.Said")
Retire = _message("escapement.v1.Retire")
Attached = _message("escapement.v1.Attached")
Refused = _message("escapement.v1.Refused")
Assign = _message("escapement.v1.Assign")
Assignment = _message("escapement.v1.Assignment")
Cancel = _message("escapement.v1.Cancel")
Pong = _message("escapement.v1.Pong")
Retired = _message("escapement.v1.Retired")
Lease = _message("escapement.v1.Lease")
Ended = _message("escapement.v1.Ended")
Report = _message("escapement.v1.Report")
ReportRequest = _message("escapement.v1.ReportRequest")
ReportResponse = _message("escapement.v1.ReportResponse")
CheckpointRequest = _message("escapement.v1.CheckpointRequest")
CheckpointResponse = _message("escapement.v1.CheckpointResponse")
SayRequest = _message("escapement.v1.SayRequest")
Speech = _message("escapement.v1.Speech")
Line = _message("escapement.v1.Line")
SayResponse = _message("escapement.v1.SayResponse")
WaitRequest = _message("escapement.v1.WaitRequest")
WaitResponse = _message("escapement.v1.WaitResponse")
StepsRequest = _message("escapement.v1.StepsRequest")
StepsResponse = _message("escapement.v1.StepsResponse")
CloseRequest = _message("escapement.v1.CloseRequest")
CloseResponse = _message("escapement.v1.CloseResponse")
EnqueueRequest = _message("escapement.v1.EnqueueRequest")
NamedRun = _message("escapement.v1.NamedRun")
EnqueueResponse = _message("escapement.v1.EnqueueResponse")
RunRequest = _message("escapement.v1.RunRequest")
RunResponse = _message("escapement.v1.RunResponse")
FindRequest = _message("escapement.v1.FindRequest")
FindResponse = _message("escapement.v1.FindResponse")
WatchRequest = _message("escapement.v1.WatchRequest")
WatchResponse = _message("escapement.v1.WatchResponse")
ListRequest = _message("escapement.v1.ListRequest")
ListResponse = _message("escapement.v1.ListResponse")
CancelResponse = _message("escapement.v1.CancelResponse")
SignalRequest = _message("escapement.v1.SignalRequest")
ExtendedSignal = _message("escapement.v1.ExtendedSignal")
SignalResponse = _message("escapement.v1.SignalResponse")
UpdateResponse = _message("escapement.v1.UpdateResponse")
AwaitReplyRequest = _message("escapement.v1.AwaitReplyRequest")
AwaitReplyResponse = _message("escapement.v1.AwaitReplyResponse")
LogsRequest = _message("escapement.v1.LogsRequest")
LogsResponse = _message("escapement.v1.LogsResponse")
Fault = _message("escapement.v1.Fault")
ExistingRun = _message("escapement.v1.ExistingRun")
RescheduleRequest = _message("escapement.v1.RescheduleRequest")
RescheduleResponse = _message("escapement.v1.RescheduleResponse")

_pool.AddSerializedFile(base64.b64decode(
    "CgxzdGF0dXMucHJvdG8SEWVzY2FwZW1lbnQucHl0aG9uIkMKBlN0YXR1cxI5CgdkZXRhaWxzGAMgAygL"
    "Mh8uZXNjYXBlbWVudC5weXRob24uU3RhdHVzRGV0YWlsUgdkZXRhaWxzIj8KDFN0YXR1c0RldGFpbBIZ"
    "Cgh0eXBlX3VybBgBIAEoCVIHdHlwZVVybBIUCgV2YWx1ZRgCIAEoDFIFdmFsdWViBnByb3RvMw=="
))
Status = _message("escapement.python.Status")
StatusDetail = _message("escapement.python.StatusDetail")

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
    "FAoFYWdhaW4YASABKAhSBWFnYWluIq4CCgxTdGVwc1JlcXVlc3QSGAoHc2Vzc2lvbhgBIAEoBFIHc2Vz"
    "c2lvbhIQCgNydW4YAiABKAxSA3J1bhIUCgVmZW5jZRgDIAEoBFIFZmVuY2USEgoDYWRkGAQgASgMSABS"
    "A2FkZBISCgNnZXQYBSABKAxIAFIDZ2V0EhYKBWF3YWl0GAYgASgMSABSBWF3YWl0EhgKBmNhbmNlbBgH"
    "IAEoDEgAUgZjYW5jZWwSFAoEbGl2ZRgIIAEoDUgAUgRsaXZlEhYKBWxldmVsGBQgASgISABSBWxldmVs"
    "Ei0KEWJyb2FkY2FzdF90YXJnZXRzGBUgASgISABSEGJyb2FkY2FzdFRhcmdldHMSHgoJaW5oZXJpdGVk"
    "GBYgASgJSABSCWluaGVyaXRlZEIFCgNhc2siqgEKDVN0ZXBzUmVzcG9uc2USFgoGcmVjb3JkGAEgASgM"
    "UgZyZWNvcmQSFgoGbWlzc2VkGAIgASgIUgZtaXNzZWQSEgoEbGl2ZRgDIAMoDFIEbGl2ZRISCgRsYXN0"
    "GAQgASgNUgRsYXN0EhQKBWxldmVsGBQgASgNUgVsZXZlbBIrChFicm9hZGNhc3RfdGFyZ2V0cxgVIAEo"
    "DFIQYnJvYWRjYXN0VGFyZ2V0cyIoCgxDbG9zZVJlcXVlc3QSGAoHc2Vzc2lvbhgBIAEoBFIHc2Vzc2lv"
    "biIPCg1DbG9zZVJlc3BvbnNlIpoBCg5FbnF1ZXVlUmVxdWVzdBIUCgVjYWxscxgBIAEoDFIFY2FsbHMS"
    "IAoLdHJhY2VwYXJlbnQYAiABKAlSC3RyYWNlcGFyZW50EisKBHJ1bnMYAyADKAsyFy5lc2NhcGVtZW50"
    "LnYxLk5hbWVkUnVuUgRydW5zEiMKDXRyYWNlX2NvbnRleHQYHiABKAlSDHRyYWNlQ29udGV4dCKcAQoI"
    "TmFtZWRSdW4SDgoCaWQYASABKAxSAmlkEhIKBHRhc2sYAiABKAlSBHRhc2sSFAoFaW5wdXQYAyABKAxS"
    "BWlucHV0EhgKB29wdGlvbnMYBCABKAlSB29wdGlvbnMSFAoFZGVsYXkYBSABKANSBWRlbGF5Eg4KAmF0"
    "GAYgASgDUgJhdBIWCgZ1bmlxdWUYByABKAlSBnVuaXF1ZSJdCg9FbnF1ZXVlUmVzcG9uc2USNgoIZXhp"
    "c3RpbmcYASADKAsyGi5lc2NhcGVtZW50LnYxLkV4aXN0aW5nUnVuUghleGlzdGluZxISCgRydW5zGAIg"
    "AygMUgRydW5zIlkKClJ1blJlcXVlc3QSEAoDcnVuGAEgASgMUgNydW4SFgoGd2FpdGVyGAIgASgMUgZ3"
    "YWl0ZXISIQoMd2FpdGVyX2ZlbmNlGAMgASgEUgt3YWl0ZXJGZW5jZSIfCgtSdW5SZXNwb25zZRIQCgNy"
    "dW4YASABKAxSA3J1biJLCgtGaW5kUmVxdWVzdBISCgR0YXNrGAEgASgJUgR0YXNrEhAKA2tleRgCIAEo"
    "CVIDa2V5EhYKBnRlbmFudBgDIAEoCVIGdGVuYW50IiAKDEZpbmRSZXNwb25zZRIQCgNydW4YASABKAxS"
    "A3J1biJICgxXYXRjaFJlcXVlc3QSEAoDcnVuGAEgASgMUgNydW4SFAoFZmVuY2UYAiABKARSBWZlbmNl"
    "EhAKA3NlcRgDIAEoBFIDc2VxInoKDVdhdGNoUmVzcG9uc2USLwoEbmV4dBgBIAEoCzIbLmVzY2FwZW1l"
    "bnQudjEuV2F0Y2hSZXF1ZXN0UgRuZXh0EhwKCXB1Ymxpc2hlchgCIAEoDFIJcHVibGlzaGVyEhoKCGZp"
    "bmlzaGVkGAMgASgIUghmaW5pc2hlZCIlCgtMaXN0UmVxdWVzdBIWCgZmaWx0ZXIYASABKAxSBmZpbHRl"
    "ciI2CgxMaXN0UmVzcG9uc2USEgoEcnVucxgBIAMoDFIEcnVucxISCgRtb3JlGAIgASgIUgRtb3JlIhAK"
    "DkNhbmNlbFJlc3BvbnNlIoYBCg1TaWduYWxSZXF1ZXN0EhAKA3J1bhgBIAEoDFIDcnVuEhIKBG5hbWUY"
    "AiABKAlSBG5hbWUSFAoFdmFsdWUYAyABKAxSBXZhbHVlEjkKCGV4dGVuZGVkGBQgASgLMh0uZXNjYXBl"
    "bWVudC52MS5FeHRlbmRlZFNpZ25hbFIIZXh0ZW5kZWQiZAoORXh0ZW5kZWRTaWduYWwSEgoEbmFtZRgB"
    "IAEoCVIEbmFtZRIQCgNrZXkYAiABKAlSA2tleRIUCgVzdGFydBgDIAEoDFIFc3RhcnQSFgoGc2VuZGVy"
    "GAQgASgMUgZzZW5kZXIiOAoOU2lnbmFsUmVzcG9uc2USEAoDcnVuGBQgASgMUgNydW4SFAoFYWdhaW4Y"
    "FSABKAhSBWFnYWluIiIKDlVwZGF0ZVJlc3BvbnNlEhAKA3J1bhgBIAEoDFIDcnVuIksKEUF3YWl0UmVw"
    "bHlSZXF1ZXN0EhAKA3J1bhgBIAEoDFIDcnVuEhIKBG5hbWUYAiABKAlSBG5hbWUSEAoDa2V5GAMgASgJ"
    "UgNrZXkiKgoSQXdhaXRSZXBseVJlc3BvbnNlEhQKBXJlcGx5GAEgASgMUgVyZXBseSJlCgtMb2dzUmVx"
    "dWVzdBIQCgNydW4YASABKAxSA3J1bhIYCgdhdHRlbXB0GAIgASgNUgdhdHRlbXB0EhIKBGxhc3QYAyAB"
    "KA1SBGxhc3QSFgoGZm9sbG93GAQgASgIUgZmb2xsb3ciQQoMTG9nc1Jlc3BvbnNlEjEKCHNwZWVjaGVz"
    "GAEgAygLMhUuZXNjYXBlbWVudC52MS5TcGVlY2hSCHNwZWVjaGVzInQKBUZhdWx0EhIKBG5hbWUYASAB"
    "KAlSBG5hbWUSEAoDa2V5GAIgASgJUgNrZXkSEAoDcnVuGAMgASgMUgNydW4SEgoEd2hhdBgEIAEoCVIE"
    "d2hhdBIfCgtyZXRyeV9hZnRlchgFIAEoA1IKcmV0cnlBZnRlciJLCgtFeGlzdGluZ1J1bhISCgRjYWxs"
    "GAEgASgNUgRjYWxsEhAKA3J1bhgCIAEoDFIDcnVuEhYKBm1lcmdlZBgDIAEoCFIGbWVyZ2VkIi0KEVJl"
    "c2NoZWR1bGVSZXF1ZXN0EhgKB2NvbW1hbmQYASABKAxSB2NvbW1hbmQiFAoSUmVzY2hlZHVsZVJlc3Bv"
    "bnNlMq0ECgdXb3JrZXJzEj8KBE9wZW4SGi5lc2NhcGVtZW50LnYxLk9wZW5SZXF1ZXN0GhsuZXNjYXBl"
    "bWVudC52MS5PcGVuUmVzcG9uc2USQAoEV29yaxIZLmVzY2FwZW1lbnQudjEuRnJvbVdvcmtlchoZLmVz"
    "Y2FwZW1lbnQudjEuRnJvbUxlYWRlcigBMAESRQoGUmVwb3J0EhwuZXNjYXBlbWVudC52MS5SZXBvcnRS"
    "ZXF1ZXN0Gh0uZXNjYXBlbWVudC52MS5SZXBvcnRSZXNwb25zZRJRCgpDaGVja3BvaW50EiAuZXNjYXBl"
    "bWVudC52MS5DaGVja3BvaW50UmVxdWVzdBohLmVzY2FwZW1lbnQudjEuQ2hlY2twb2ludFJlc3BvbnNl"
    "EjwKA1NheRIZLmVzY2FwZW1lbnQudjEuU2F5UmVxdWVzdBoaLmVzY2FwZW1lbnQudjEuU2F5UmVzcG9u"
    "c2USPwoEV2FpdBIaLmVzY2FwZW1lbnQudjEuV2FpdFJlcXVlc3QaGy5lc2NhcGVtZW50LnYxLldhaXRS"
    "ZXNwb25zZRJCCgVTdGVwcxIbLmVzY2FwZW1lbnQudjEuU3RlcHNSZXF1ZXN0GhwuZXNjYXBlbWVudC52"
    "MS5TdGVwc1Jlc3BvbnNlEkIKBUNsb3NlEhsuZXNjYXBlbWVudC52MS5DbG9zZVJlcXVlc3QaHC5lc2Nh"
    "cGVtZW50LnYxLkNsb3NlUmVzcG9uc2UyrgEKDERlY2xhcmF0aW9ucxJUCgtTZXREZWZhdWx0cxIhLmVz"
    "Y2FwZW1lbnQudjEuU2V0RGVmYXVsdHNSZXF1ZXN0GiIuZXNjYXBlbWVudC52MS5TZXREZWZhdWx0c1Jl"
    "c3BvbnNlEkgKB0RlY2xhcmUSHS5lc2NhcGVtZW50LnYxLkRlY2xhcmVSZXF1ZXN0Gh4uZXNjYXBlbWVu"
    "dC52MS5EZWNsYXJlUmVzcG9uc2Uy3QMKBFJ1bnMSSAoHRW5xdWV1ZRIdLmVzY2FwZW1lbnQudjEuRW5x"
    "dWV1ZVJlcXVlc3QaHi5lc2NhcGVtZW50LnYxLkVucXVldWVSZXNwb25zZRI8CgNHZXQSGS5lc2NhcGVt"
    "ZW50LnYxLlJ1blJlcXVlc3QaGi5lc2NhcGVtZW50LnYxLlJ1blJlc3BvbnNlEj4KBUF3YWl0EhkuZXNj"
    "YXBlbWVudC52MS5SdW5SZXF1ZXN0GhouZXNjYXBlbWVudC52MS5SdW5SZXNwb25zZRI/CgRMaXN0Ehou"
    "ZXNjYXBlbWVudC52MS5MaXN0UmVxdWVzdBobLmVzY2FwZW1lbnQudjEuTGlzdFJlc3BvbnNlEkIKBkNh"
    "bmNlbBIZLmVzY2FwZW1lbnQudjEuUnVuUmVxdWVzdBodLmVzY2FwZW1lbnQudjEuQ2FuY2VsUmVzcG9u"
    "c2USRQoGU2lnbmFsEhwuZXNjYXBlbWVudC52MS5TaWduYWxSZXF1ZXN0Gh0uZXNjYXBlbWVudC52MS5T"
    "aWduYWxSZXNwb25zZRJBCgRMb2dzEhouZXNjYXBlbWVudC52MS5Mb2dzUmVxdWVzdBobLmVzY2FwZW1l"
    "bnQudjEuTG9nc1Jlc3BvbnNlMAEyXwoKUnVuVXBkYXRlcxJRCgpSZXNjaGVkdWxlEiAuZXNjYXBlbWVu"
    "dC52MS5SZXNjaGVkdWxlUmVxdWVzdBohLmVzY2FwZW1lbnQudjEuUmVzY2hlZHVsZVJlc3BvbnNlMrIB"
    "CgdTdHJlYW1zElQKC0FwcGVuZEl0ZW1zEiEuZXNjYXBlbWVudC52MS5BcHBlbmRJdGVtc1JlcXVlc3Qa"
    "Ii5lc2NhcGVtZW50LnYxLkFwcGVuZEl0ZW1zUmVzcG9uc2USUQoKUmVhZFN0cmVhbRIgLmVzY2FwZW1l"
    "bnQudjEuUmVhZFN0cmVhbVJlcXVlc3QaIS5lc2NhcGVtZW50LnYxLlJlYWRTdHJlYW1SZXNwb25zZTKQ"
    "AQoJUnVuTG9va3VwEj8KBEZpbmQSGi5lc2NhcGVtZW50LnYxLkZpbmRSZXF1ZXN0GhsuZXNjYXBlbWVu"
    "dC52MS5GaW5kUmVzcG9uc2USQgoFV2F0Y2gSGy5lc2NhcGVtZW50LnYxLldhdGNoUmVxdWVzdBocLmVz"
    "Y2FwZW1lbnQudjEuV2F0Y2hSZXNwb25zZTKrAQoPV29ya2Zsb3dVcGRhdGVzEkUKBlVwZGF0ZRIcLmVz"
    "Y2FwZW1lbnQudjEuU2lnbmFsUmVxdWVzdBodLmVzY2FwZW1lbnQudjEuVXBkYXRlUmVzcG9uc2USUQoK"
    "QXdhaXRSZXBseRIgLmVzY2FwZW1lbnQudjEuQXdhaXRSZXBseVJlcXVlc3QaIS5lc2NhcGVtZW50LnYx"
    "LkF3YWl0UmVwbHlSZXNwb25zZUI7WjlnaXRodWIuY29tL2VzY2FwZW1lbnQtZ28vc2NoZWR1bGVyL3dv"
    "cmtlci9yZW1vdGUvcmVtb3RlcGJiBnByb3RvMw=="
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
